# Image of the operator. The tag is the chart's appVersion if none is given.
image:
  repository: ensemble-operator
  tag: ""
  # sha256:...; wins over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Image of the servers, for an Ensemble that names none. The tag is that of the operator if none is given.
serverImage:
  repository: ensemble-server
  tag: ""
  pullPolicy: IfNotPresent

# Namespaces to look after. Empty: all, with a ClusterRole. With names, a Role in each of them and nothing cluster-wide.
watchNamespaces: []

# One of several operators leads, by a Lease; the others stand by. With 2 another one goes on within half a minute when a node is lost, with 1 after more than a minute. With more than 1 there is a PodDisruptionBudget.
replicas: 1

crds:
  # Whether the chart installs the definition of Ensemble. It is kept when the chart is uninstalled.
  install: true

rbac:
  create: true
  # Let people with Kubernetes' own roles edit and admin in a namespace change Ensembles there, and those with view read them. Not with watchNamespaces, which makes nothing cluster-wide.
  aggregate: true

serviceAccount:
  create: true
  # Name of the ServiceAccount; that of the release if empty.
  name: ""
  annotations: {}

# Enough for 200 ensembles (docs/sizing.md). Code, classes and threads take about 130 MB beside the heap.
resources:
  requests:
    cpu: 50m
    memory: 320Mi
  limits:
    memory: 320Mi

# Options for the operator's Java virtual machine. The C1 compiler alone is fast enough, and halves what compiled code takes.
javaOptions: "-XX:MinRAMPercentage=40 -XX:MaxRAMPercentage=40 -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=48m -Xss512k"

monitoring:
  # PodMonitors for the operator and the servers: Auto (where the cluster knows them), Always or Never.
  podMonitor: Auto
  # PrometheusRule with the alerts that docs/troubleshooting.md explains: Auto, Always or Never.
  rules: Auto
  # Labels of the PodMonitors and the PrometheusRule. The Prometheus of kube-prometheus-stack reads only those with `release: RELEASE`, the name of its own Helm release.
  labels: {}
  # Address of docs/troubleshooting.md, which alerts link to (`runbook_url`), such as https://git.example.org/ensemble/docs/troubleshooting.md. Or of a folder with a page of yours for each alert, such as EnsembleQuorumLost.md. Without it alerts name the page.
  runbooks: ""
  # ConfigMap with the Grafana dashboards of the operator and the members, for Grafana's sidecar.
  dashboard: false

networkPolicy:
  # Lets in what asks for metrics and health, and nothing else. The operator itself may call out.
  enabled: false
  # Who may ask for metrics, as peers of a NetworkPolicy; all if empty.
  metricsFrom: []

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
