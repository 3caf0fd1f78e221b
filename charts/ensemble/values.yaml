# Name of the Ensemble; the release's name if empty. At most 45 characters.
name: ""

labels: {}
annotations: {}

# The spec of the Ensemble, passed on unchanged. `kubectl explain ensemble.spec` lists its fields. This chart has no defaults
# of its own: omitted fields get the defaults of the CRD.
spec:
  replicas: 3

# Keep the Ensemble when the release is uninstalled. Its volumes are kept in any case, unless spec.storage.retention.whenDeleted is Delete.
keep: true
