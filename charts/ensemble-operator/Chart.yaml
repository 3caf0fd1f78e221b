apiVersion: v2
name: ensemble-operator
description: Runs Ensemble, a coordination service that speaks ZooKeeper's client protocol.
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.29.0-0"
keywords: [zookeeper, coordination, consensus, configuration, operator]
maintainers:
  - name: Ensemble contributors
annotations:
  # Artifact Hub metadata.
  artifacthub.io/category: database
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Deep Insights
  artifacthub.io/crds: |
    - kind: Ensemble
      version: v1alpha1
      name: ensembles.ensemble.dev
      displayName: Ensemble
      description: An ensemble of servers for ZooKeeper's clients
    - kind: EnsembleBackup
      version: v1alpha1
      name: ensemblebackups.ensemble.dev
      displayName: Backup
      description: One backup, to a volume or a bucket
    - kind: EnsembleBackupSchedule
      version: v1alpha1
      name: ensemblebackupschedules.ensemble.dev
      displayName: Backup schedule
      description: Backups at fixed times, and how many are kept
    - kind: EnsembleMigration
      version: v1alpha1
      name: ensemblemigrations.ensemble.dev
      displayName: Migration
      description: The move of a running ZooKeeper, sessions included
    - kind: EnsembleRecovery
      version: v1alpha1
      name: ensemblerecoveries.ensemble.dev
      displayName: Recovery
      description: Recovery from a lost majority, or from a backup
    - kind: EnsembleZnode
      version: v1alpha1
      name: ensembleznodes.ensemble.dev
      displayName: Znode
      description: A znode for one application, with password, ACLs and quota
  artifacthub.io/crdsExamples: |
    - apiVersion: ensemble.dev/v1alpha1
      kind: Ensemble
      metadata:
        name: first
      spec:
        replicas: 3
    - apiVersion: ensemble.dev/v1alpha1
      kind: EnsembleBackup
      metadata:
        name: now
      spec:
        ensembleRef:
          name: first
        destination:
          claim:
            name: backups
    - apiVersion: ensemble.dev/v1alpha1
      kind: EnsembleBackupSchedule
      metadata:
        name: nightly
      spec:
        ensembleRef:
          name: first
        schedule: 0 2 * * *
        destination:
          claim:
            name: backups
    - apiVersion: ensemble.dev/v1alpha1
      kind: EnsembleMigration
      metadata:
        name: from-zookeeper
      spec:
        ensembleRef:
          name: first
        from:
          statefulSet: zookeeper
    - apiVersion: ensemble.dev/v1alpha1
      kind: EnsembleRecovery
      metadata:
        name: lost-majority
      spec:
        ensembleRef:
          name: first
    - apiVersion: ensemble.dev/v1alpha1
      kind: EnsembleZnode
      metadata:
        name: solr
      spec:
        ensembleRef:
          name: first
