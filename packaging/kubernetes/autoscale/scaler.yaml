apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: millrace-worker
  labels: {app.kubernetes.io/part-of: millrace}
spec:
  scaleTargetRef: {name: millrace-worker}
  minReplicaCount: 1
  maxReplicaCount: 20
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          stabilizationWindowSeconds: 300   # demand dips while the last maps of a job run
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        # Only the leader has the gauge. After an election, a sum could count two leaders.
        query: max(mr_slots_wanted{namespace="default"})
        threshold: "2"              # the slots of one worker, which is its CPU request
        ignoreNullValues: "false"   # without a leader, the demand is unknown rather than 0
