{{- define "ensemble-operator.name" -}}
{{- if contains "ensemble-operator" .Release.Name }}{{ .Release.Name | trunc 50 | trimSuffix "-" }}{{ else }}{{ printf "%s-ensemble-operator" .Release.Name | trunc 50 | trimSuffix "-" }}{{ end }}
{{- end }}

{{- define "ensemble-operator.account" -}}
{{- default (include "ensemble-operator.name" .) .Values.serviceAccount.name }}
{{- end }}

{{/* Releases that watch different namespaces need their own Leases. Only one release can watch all namespaces. */}}
{{- define "ensemble-operator.lease" -}}
{{- if .Values.watchNamespaces }}{{ include "ensemble-operator.name" . }}{{ else }}ensemble-operator{{ end }}
{{- end }}

{{- define "ensemble-operator.selector" -}}
app.kubernetes.io/name: ensemble-operator
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "ensemble-operator.labels" -}}
{{ include "ensemble-operator.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The operator's permissions in the namespaces that it watches. */}}
{{- define "ensemble-operator.rules" -}}
- apiGroups: [ensemble.dev]
  resources: [ensembles, ensemblerecoveries, ensemblebackups, ensemblebackupschedules, ensemblemigrations, ensembleznodes]
  verbs: [get, list, watch]
- apiGroups: [ensemble.dev]
  resources: [ensembles/status, ensemblerecoveries/status, ensemblebackups/status, ensemblebackupschedules/status, ensemblemigrations/status, ensembleznodes/status]
  verbs: [get, patch]
# A schedule makes them, and removes those that are over.
- apiGroups: [ensemble.dev]
  resources: [ensemblebackups]
  verbs: [create, delete]
# A finalizer, where the data is to be deleted with the Ensemble or EnsembleZnode, and while an EnsembleMigration takes ZooKeeper's place.
- apiGroups: [ensemble.dev]
  resources: [ensembles, ensemblemigrations, ensembleznodes]
  verbs: [patch]
- apiGroups: [apps]
  resources: [statefulsets]
  # Deleted with its Ensemble, or without its pods to get a new template for volumes.
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, configmaps, serviceaccounts]
  verbs: [get, list, watch, create, patch]
# The Service for clients outside of the cluster, where the Ensemble wants it no more.
- apiGroups: [""]
  resources: [services]
  verbs: [delete]
# The authority of an ensemble with TLS, and what it signs; passwords of EnsembleZnodes. Without this rule TLS works with Secrets that somebody else makes.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, update]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
# After an EnsembleMigration: the names of ZooKeeper's pods lead to the members. OpenShift asks for the second rule where endpoints are pods.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, create, patch, delete]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices/restricted]
  verbs: [create]
# Certificates from cert-manager, where a spec has an issuerRef.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch]
# Restarts: healthy members through the Eviction API, pods of voters that are out directly.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, delete]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# It writes on volume claims whose data they hold, lets them grow, and deletes them where spec.storage.retention says so.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
# One Job for each EnsembleBackup, and for an Ensemble that begins with one, whose first volume claim it makes. It deletes Jobs that have read volumes of ZooKeeper which changed later.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, delete]
- apiGroups: [""]
  resources: [events]
  verbs: [list, create]
{{- end }}

{{/* The operator's permissions in its own namespace. */}}
{{- define "ensemble-operator.own-rules" -}}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ include "ensemble-operator.lease" . }}]
  verbs: [get, update, patch]
# The key with which it signs what it asks of the members. Without this rule each start makes a new one.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [ensemble-operator-key]
  verbs: [get]
{{- end }}
