{{- /* The operator for OLM, made of what the chart's other templates say. release/build puts this file beside them. */}}
{{- $deployment := include (print .Template.BasePath "/deployment.yaml") . | fromYaml }}
{{- $account := include "ensemble-operator.account" . }}
{{- $icon := `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><g fill="#2457a6"><circle cx="16" cy="7" r="5"/><circle cx="7" cy="23" r="5"/><circle cx="25" cy="23" r="5"/></g><path d="M16 7 7 23h18z" fill="none" stroke="#2457a6" stroke-width="2"/></svg>` }}
apiVersion: operators.coreos.com/v1alpha1
kind: ClusterServiceVersion
metadata:
  name: ensemble-operator.v{{ .Chart.Version }}
  annotations:
    alm-examples: {{ index .Chart.Annotations "artifacthub.io/crdsExamples" | fromYamlArray | toJson | quote }}
    capabilities: {{ index .Chart.Annotations "artifacthub.io/operatorCapabilities" }}
    categories: Database
    containerImage: {{ (index $deployment.spec.template.spec.containers 0).image }}
    description: {{ .Chart.Description }}
    operatorframework.io/suggested-namespace: ensemble-system
spec:
  displayName: Ensemble
  description: |
    {{ .Chart.Description }} The operator creates, restarts, scales, repairs, secures and backs up ensembles, and stops a member only while the others can do without it.
  version: {{ .Chart.Version }}
  maturity: alpha
  minKubeVersion: 1.29.0
  provider:
    name: {{ (index .Chart.Maintainers 0).Name }}
  maintainers:
    - name: {{ (index .Chart.Maintainers 0).Name }}
      email: ensemble@example.com
  keywords: {{- toYaml .Chart.Keywords | nindent 4 }}
  links: []
  # The images that a mirror for a disconnected cluster must copy.
  relatedImages:
    - name: operator
      image: {{ (index $deployment.spec.template.spec.containers 0).image }}
    - name: server
      image: {{ .Values.serverImage.repository }}:{{ .Chart.AppVersion }}
  icon:
    - base64data: {{ b64enc $icon }}
      mediatype: image/svg+xml
  installModes:
    - type: OwnNamespace
      supported: false
    - type: SingleNamespace
      supported: false
    - type: MultiNamespace
      supported: false
    - type: AllNamespaces
      supported: true
  customresourcedefinitions:
    owned:
      {{- range index .Chart.Annotations "artifacthub.io/crds" | fromYamlArray }}
      - {{- toYaml . | nindent 8 }}
      {{- end }}
  install:
    strategy: deployment
    spec:
      deployments:
        - name: {{ $deployment.metadata.name }}
          spec: {{- toYaml $deployment.spec | nindent 12 }}
      clusterPermissions:
        - serviceAccountName: {{ $account }}
          rules: {{- include "ensemble-operator.rules" . | nindent 12 }}
            - apiGroups: [""]
              resources: [persistentvolumes, nodes]
              verbs: [get]
            - apiGroups: [""]
              resources: [namespaces]
              verbs: [get]
      permissions:
        - serviceAccountName: {{ $account }}
          rules: {{- include "ensemble-operator.own-rules" . | nindent 12 }}
