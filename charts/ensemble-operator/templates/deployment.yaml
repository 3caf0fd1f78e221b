apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "ensemble-operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "ensemble-operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ensemble-operator.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "ensemble-operator.account" . }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- /* No runAsUser: the image has a numeric user, and OpenShift rejects ids outside the range of the namespace. */}}
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          {{- if .Values.image.digest }}
          image: "{{ .Values.image.repository }}@{{ .Values.image.digest }}"
          {{- else }}
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          {{- end }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [operator]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: ENSEMBLE_NAMESPACES
              value: {{ join "," .Values.watchNamespaces | quote }}
            - name: ENSEMBLE_LEASE_NAME
              value: {{ include "ensemble-operator.lease" . | quote }}
            - name: ENSEMBLE_SERVER_IMAGE
              value: {{ .Values.serverImage.repository | quote }}
            - name: ENSEMBLE_SERVER_TAG
              value: {{ .Values.serverImage.tag | default .Values.image.tag | default .Chart.AppVersion | quote }}
            - name: ENSEMBLE_SERVER_PULL_POLICY
              value: {{ .Values.serverImage.pullPolicy | quote }}
            - name: JDK_JAVA_OPTIONS
              # Without a memory limit the heap would be a share of the whole node's memory.
              value: {{ printf "%s%s" (ternary "-Xmx160m " "" (empty (((.Values.resources).limits).memory))) .Values.javaOptions | quote }}
          ports:
            - name: http
              containerPort: 8080
          {{- /* /healthz fails while any informer is down, for example that of a deleted namespace. A restart would not help. */}}
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 1
            failureThreshold: 120
          readinessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 5
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      tolerations:
        {{- with .Values.tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- /* With Kubernetes' default of 300 s, the ensembles would be unmanaged for that long after the operator's node is lost. */}}
        {{- range list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
        {{- $given := false }}
        {{- $key := . }}
        {{- range $.Values.tolerations }}
        {{- if or (not .key) (eq .key $key) }}{{ $given = true }}{{ end }}
        {{- end }}
        {{- if not $given }}
        - key: {{ $key }}
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        {{- end }}
        {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
