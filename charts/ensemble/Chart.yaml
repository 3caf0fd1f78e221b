apiVersion: v2
name: ensemble
description: One Ensemble, a coordination service that speaks ZooKeeper's client protocol. Needs the operator (chart ensemble-operator).
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.29.0-0"
keywords: [zookeeper, coordination, consensus, configuration]
maintainers:
  - name: Ensemble contributors
annotations:
  # Artifact Hub metadata.
  artifacthub.io/category: database
  artifacthub.io/license: Apache-2.0
