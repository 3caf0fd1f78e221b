---
# Source: ensemble/templates/ensemble.yaml
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: orders
  namespace: shop
  labels:
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-0.3.0
  annotations:
    helm.sh/resource-policy: keep
spec:
  replicas: 3
