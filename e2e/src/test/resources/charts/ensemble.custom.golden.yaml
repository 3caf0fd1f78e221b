---
# Source: ensemble/templates/ensemble.yaml
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: ledger
  namespace: shop
  labels:
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-0.3.0
    team: storage
  annotations:
    example.org/note: here
spec:
  config:
    tickTime: "1000"
  listeners:
    external:
      sourceRanges:
      - 203.0.113.0/24
      type: LoadBalancer
  replicas: 5
  storage:
    log:
      size: 16Gi
      storageClassName: fast
    snapshots:
      size: 32Gi
  version: 1.2.3
