# Image of the operator. The tag is the chart's appVersion by default.
image:
  repository: ensemble-operator
  tag: ""
  # sha256:...; takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Image of the servers, for Ensembles that specify none. The default tag is the operator's.
serverImage:
  repository: ensemble-server
  tag: ""
  pullPolicy: IfNotPresent

# Namespaces to watch. Empty: all, with a ClusterRole. With names, a Role in each of them and nothing cluster-wide.
watchNamespaces: []

# One replica is active, elected through a Lease. With 2, a standby takes over within half a minute of a node failure, and there is a PodDisruptionBudget.
replicas: 1

crds:
  # Whether the chart installs the CRDs. They are kept when the chart is uninstalled.
  install: true

rbac:
  create: true
  # Adds the custom resources to the built-in roles view, edit and admin. No effect with watchNamespaces, which creates nothing cluster-wide.
  aggregate: true

serviceAccount:
  create: true
  # Name of the ServiceAccount; the release name by default.
  name: ""
  annotations: {}

# Enough for 200 ensembles (docs/sizing.md). Code, classes and threads take about 130 MB in addition to the heap.
resources:
  requests:
    cpu: 50m
    memory: 320Mi
  limits:
    memory: 320Mi

# JVM options of the operator. The C1 compiler is fast enough, and halves the memory for compiled code.
javaOptions: "-XX:MinRAMPercentage=40 -XX:MaxRAMPercentage=40 -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=48m -Xss512k"

monitoring:
  # PodMonitors for the operator and the servers: Auto (if the cluster has the CRD), Always or Never.
  podMonitor: Auto
  # PrometheusRule with the alerts that docs/troubleshooting.md explains: Auto, Always or Never.
  rules: Auto
  # Labels of the PodMonitors and the PrometheusRule. The Prometheus of kube-prometheus-stack reads only those with `release: RELEASE`, the name of its own Helm release.
  labels: {}
  # URL of docs/troubleshooting.md, which alerts link to (`runbook_url`), such as https://git.example.org/ensemble/docs/troubleshooting.md. Or the URL of a directory with your own page for each alert, such as EnsembleQuorumLost.md.
  runbooks: ""
  # ConfigMap with the Grafana dashboards of the operator and the members, for Grafana's sidecar.
  dashboard: false

networkPolicy:
  # Admits only metrics and health requests. Egress is not restricted.
  enabled: false
  # Who may scrape metrics, as peers of a NetworkPolicy; all if empty.
  metricsFrom: []

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
