# The operator, as a base: a kustomization of yours names this directory under `resources`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - install.yaml
