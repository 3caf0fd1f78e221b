# One ensemble for two applications, each with its own znode, password and quota.
# They find their connect string and password in the Secrets solr-znode and patroni-znode.
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: shared
spec:
  replicas: 3
  znodes:
    defaultQuota: {znodes: 10000, data: 16Mi}
    maxQuota: {znodes: 100000, data: 64Mi}
    # To admit other namespaces: namespaceSelector: {matchLabels: {uses-ensemble: shared}}
---
apiVersion: ensemble.dev/v1alpha1
kind: EnsembleZnode
metadata:
  name: solr
spec:
  ensembleRef: {name: shared}
  quota: {znodes: 100000, data: 64Mi}
---
apiVersion: ensemble.dev/v1alpha1
kind: EnsembleZnode
metadata:
  name: patroni
spec:
  ensembleRef: {name: shared}
