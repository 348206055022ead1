apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: millrace-coordinator
  labels: {app.kubernetes.io/part-of: millrace}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: millrace-coordinator}
  podMetricsEndpoints:
    - port: http
      interval: 15s
      authorization:
        credentials: {name: millrace-http, key: token}
      relabelings:
        - {targetLabel: job, replacement: mrcoordinator}   # as the alerts and the dashboard expect
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: millrace-metrics
  labels: {app.kubernetes.io/part-of: millrace}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: millrace-coordinator}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports:
        - {port: http}
