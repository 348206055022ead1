# Scales the workers by the slots that jobs could use. It needs KEDA and the Prometheus Operator.
# To use it, add "components: [../autoscale]" to single or ha.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - scaler.yaml
  - scrape.yaml
patches:
  - path: coordinator.yaml
  - target: {kind: Deployment, name: millrace-worker}
    patch: |-
      # With a number of replicas, each "kubectl apply" would undo the scaling.
      - {op: remove, path: /spec/replicas}
      # A worker that is removed has 10 minutes to finish its tasks and copy its map outputs.
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: --drain-timeout=10m}
      - {op: replace, path: /spec/template/spec/terminationGracePeriodSeconds, value: 630}
