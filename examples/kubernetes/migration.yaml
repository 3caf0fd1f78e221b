# Mirrors the running StatefulSet zookeeper into a new ensemble. Nothing changes for ZooKeeper
# until you approve the plan: see docs/migrate-kubernetes.md.
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: migrated
spec:
  replicas: 3
  bootstrap: {fromMigration: true}
---
apiVersion: ensemble.dev/v1alpha1
kind: EnsembleMigration
metadata:
  name: from-zookeeper
spec:
  ensembleRef: {name: migrated}
  from: {statefulSet: zookeeper}
