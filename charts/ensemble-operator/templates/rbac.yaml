{{- if .Values.rbac.create }}
{{- $name := include "ensemble-operator.name" . }}
{{- if .Values.watchNamespaces }}
{{- range .Values.watchNamespaces }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "ensemble-operator.labels" $ | nindent 4 }}
rules: {{- include "ensemble-operator.rules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "ensemble-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "ensemble-operator.account" $ }}
    namespace: {{ $.Release.Namespace }}
---
{{- end }}
{{- else }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-{{ .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
rules: {{- include "ensemble-operator.rules" . | nindent 2 }}
  # Where a backup's volume and a member's can be used, before one is put in the place of the other. Volumes belong to no namespace, so a Role cannot have this.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  # The zones of the members, for spec.availability.preferredLeaderZone.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  # The labels by which an Ensemble admits EnsembleZnodes of other namespaces.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-{{ .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-{{ .Release.Namespace }}
subjects:
  - kind: ServiceAccount
    name: {{ include "ensemble-operator.account" . }}
    namespace: {{ .Release.Namespace }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
rules: {{- include "ensemble-operator.own-rules" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-lease
subjects:
  - kind: ServiceAccount
    name: {{ include "ensemble-operator.account" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
