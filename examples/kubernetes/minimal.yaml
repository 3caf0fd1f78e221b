# Three members with default settings. Clients connect to minimal-client:2181.
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: minimal
spec:
  replicas: 3
