# Serves the metrics to other pods that have the token.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: millrace-coordinator
spec:
  template:
    spec:
      initContainers:
        - name: key
          command: [install, -m, "0400", /run/secrets/millrace/mr.key, /run/secrets/http/token, /run/millrace]
          volumeMounts:
            - {name: token, mountPath: /run/secrets/http, readOnly: true}
      containers:
        - name: coordinator
          # The options are not in args, because ha replaces those.
          command: [mrcoordinator, "--http=0.0.0.0:4611", --http-token-file=/run/millrace/token]
          ports:
            - {name: http, containerPort: 4611}
      volumes:
        - name: token
          secret: {secretName: millrace-http, defaultMode: 0400}
