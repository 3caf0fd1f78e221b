{{- $name := include "ensemble-operator.name" . }}
{{- $monitors := .Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PodMonitor" }}
{{- $rules := .Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule" }}
{{- if or (eq .Values.monitoring.podMonitor "Always") (and (eq .Values.monitoring.podMonitor "Auto") $monitors) }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ensemble-operator.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "ensemble-operator.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      # The metrics name the namespace of the ensemble that they are about; without this it would become that of the operator's pod.
      honorLabels: true
---
# The servers, in whatever namespaces there are Ensembles.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-servers
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ensemble-operator.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    {{- if .Values.watchNamespaces }}
    matchNames: {{- toYaml .Values.watchNamespaces | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: ensemble
  podTargetLabels: [app.kubernetes.io/instance]
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      # Alerts and dashboards select members by this label, which also keeps ZooKeeper's metrics of the same names out.
      relabelings:
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: ensemble
---
{{- end }}
{{- if or (eq .Values.monitoring.rules "Always") (and (eq .Values.monitoring.rules "Auto") $rules) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ensemble-operator.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
{{- $alerts := .Files.Get "alerts.yaml" }}
{{- $runbooks := regexReplaceAll "operator/docs/runbooks/?$" .Values.monitoring.runbooks "docs/troubleshooting.md" }}
{{- if not $runbooks }}
{{- $alerts = replace "runbook_url: " "runbook: " $alerts }}
{{- else if regexMatch "/troubleshooting[^/]*/?$" $runbooks }}
{{- $alerts = replace "docs/troubleshooting.md" $runbooks $alerts }}
{{- else }}
{{- range regexFindAll "alert: \\w+" $alerts -1 }}
{{- $alert := trimPrefix "alert: " . }}
{{- $alerts = replace (printf "docs/troubleshooting.md#%s\n" (lower $alert)) (printf "%s/%s.md\n" (trimSuffix "/" $runbooks) $alert) $alerts }}
{{- end }}
{{- end }}
{{ $alerts | indent 2 }}
---
{{- end }}
{{- if .Values.monitoring.dashboard }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ensemble-operator.labels" . | nindent 4 }}
    grafana_dashboard: "1"
data:
  ensemble.json: |-
{{ .Files.Get "dashboards/ensemble.json" | indent 4 }}
  ensemble-members.json: |-
{{ .Files.Get "dashboards/members.json" | indent 4 }}
{{- end }}
