---
# Source: ensemble-operator/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orders-ensemble-operator
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: ensemble-operator
      app.kubernetes.io/instance: orders
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: http
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
# Source: ensemble-operator/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders-ensemble-operator
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
spec:
  maxUnavailable: 1
  # An operator that does not work must not block a drain either.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: ensemble-operator
      app.kubernetes.io/instance: orders
---
# Source: ensemble-operator/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orders-ensemble-operator
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
  annotations:
    example.org/role: operator
---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: orders-ensemble-operator-shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
rules:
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
# Source: ensemble-operator/templates/roles.yaml
# Kubernetes adds these rules to its own roles view, edit and admin, which people have in their namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: orders-ensemble-operator-shop-view
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [ensemble.dev]
    resources: [ensembles, ensemblebackups, ensemblebackupschedules, ensemblemigrations, ensemblerecoveries, ensembleznodes]
    verbs: [get, list, watch]
---
# Source: ensemble-operator/templates/roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: orders-ensemble-operator-shop-edit
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [ensemble.dev]
    resources: [ensembles, ensemblebackups, ensemblebackupschedules, ensemblemigrations, ensemblerecoveries, ensembleznodes]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [ensemble.dev]
    resources: [ensembles/scale]
    verbs: [get, update, patch]
---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: orders-ensemble-operator-shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: orders-ensemble-operator-shop
subjects:
  - kind: ServiceAccount
    name: orders-ensemble-operator
    namespace: shop
---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: orders-ensemble-operator-lease
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [ensemble-operator]
    verbs: [get, update, patch]
  # The key with which it signs what it asks of the members. Without this rule each start makes a new one.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [ensemble-operator-key]
    verbs: [get]
---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: orders-ensemble-operator-lease
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: orders-ensemble-operator-lease
subjects:
  - kind: ServiceAccount
    name: orders-ensemble-operator
    namespace: shop
---
# Source: ensemble-operator/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders-ensemble-operator
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: ensemble-operator
      app.kubernetes.io/instance: orders
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ensemble-operator
        app.kubernetes.io/instance: orders
        team: storage
      annotations:
        example.org/note: here
    spec:
      serviceAccountName: orders-ensemble-operator
      imagePullSecrets:
        - name: registry
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: "registry.example/ensemble-operator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
          imagePullPolicy: Always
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
              value: ""
            - name: ENSEMBLE_LEASE_NAME
              value: "ensemble-operator"
            - name: ENSEMBLE_SERVER_IMAGE
              value: "registry.example/ensemble-server"
            - name: ENSEMBLE_SERVER_TAG
              value: "1.2.3"
            - name: ENSEMBLE_SERVER_PULL_POLICY
              value: "Never"
            - name: JDK_JAVA_OPTIONS
              # Without a memory limit the heap would be a share of the whole node's memory.
              value: "-XX:MinRAMPercentage=40 -XX:MaxRAMPercentage=40 -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=48m -Xss512k"
          ports:
            - name: http
              containerPort: 8080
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
          resources:
            limits:
              memory: 320Mi
            requests:
              cpu: 50m
              memory: 320Mi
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
      nodeSelector:
        disk: ssd
      tolerations:
        - key: dedicated
          operator: Exists
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      affinity:
        nodeAffinity: {}
      priorityClassName: system-cluster-critical
---
# Source: ensemble-operator/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: orders-ensemble-operator
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: ensemble-operator
      app.kubernetes.io/instance: orders
  podMetricsEndpoints:
    - port: http
      path: /metrics
      # The metrics name the namespace of the ensemble that they are about; without this it would become that of the operator's pod.
      honorLabels: true
---
# Source: ensemble-operator/templates/monitoring.yaml
# The servers, in whatever namespaces there are Ensembles.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: orders-ensemble-operator-servers
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
spec:
  namespaceSelector:
    any: true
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
# Source: ensemble-operator/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: orders-ensemble-operator
  namespace: shop
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
spec:
  groups:
    - name: ensemble
      rules:
        - alert: EnsembleQuorumLost
          expr: ensemble_quorum_available == 0
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "Ensemble {{ $labels.namespace }}/{{ $labels.ensemble }} has no quorum: nothing can be written."
            runbook: docs/troubleshooting.md#ensemblequorumlost
        - alert: EnsembleUnknown
          expr: ensemble_quorum_available != ensemble_quorum_available
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "The operator cannot reach the members of {{ $labels.namespace }}/{{ $labels.ensemble }}."
            runbook: docs/troubleshooting.md#ensembleunknown
        - alert: EnsembleNoRedundancy
          expr: ensemble_can_lose == 0 and on(namespace, ensemble) ensemble_voters{state="desired"} > 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "Ensemble {{ $labels.namespace }}/{{ $labels.ensemble }} will lose its quorum if one more member fails."
            runbook: docs/troubleshooting.md#ensemblenoredundancy
        - alert: EnsembleMemberOut
          expr: ensemble_voters{state="synced"} < on(namespace, ensemble) ensemble_voters{state="desired"}
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "A member of {{ $labels.namespace }}/{{ $labels.ensemble }} has been out of sync for 15 minutes."
            runbook: docs/troubleshooting.md#ensemblememberout
        - alert: EnsembleStuck
          expr: ensemble_waiting == 1
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: "The operator has made no progress on {{ $labels.namespace }}/{{ $labels.ensemble }} for 30 minutes."
            runbook: docs/troubleshooting.md#ensemblestuck
        - alert: EnsembleLeaderChanges
          expr: increase(ensemble_leader_changes_total[30m]) > 5
          labels: {severity: warning}
          annotations:
            summary: "The leader of {{ $labels.namespace }}/{{ $labels.ensemble }} changes frequently."
            runbook: docs/troubleshooting.md#ensembleleaderchanges
        - alert: EnsembleCertificateExpiring
          expr: ensemble_certificate_expiry_seconds - time() < 3 * 86400
          for: 10m
          labels: {severity: critical}
          annotations:
            summary: "A certificate of {{ $labels.namespace }}/{{ $labels.ensemble }} (for {{ $labels.use }}) expires within three days."
            runbook: docs/troubleshooting.md#ensemblecertificateexpiring
        - alert: EnsembleBackupOverdue
          expr: ensemble_backup_current == 0
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "A schedule of {{ $labels.namespace }}/{{ $labels.ensemble }} has missed a backup."
            runbook: docs/troubleshooting.md#ensemblebackupoverdue
        - alert: EnsembleBackupFailed
          expr: increase(ensemble_backups_total{result="failed"}[1h]) > 0
          labels: {severity: warning}
          annotations:
            summary: "A backup of {{ $labels.namespace }}/{{ $labels.ensemble }} has failed."
            runbook: docs/troubleshooting.md#ensemblebackupfailed
        - alert: EnsembleOperatorWritesIdle
          expr: rate(ensemble_api_writes_total[30m]) > 1
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: "The operator writes to the API server more than once a second: something keeps reverting its changes."
            runbook: docs/troubleshooting.md#ensembleoperatorwritesidle
    # These do not need the operator's metrics. Members are the targets with the label `ensemble`, which the chart's PodMonitor adds.
    - name: ensemble-members
      rules:
        - alert: EnsembleOperatorDown
          expr: absent(ensemble_api_writes_total)
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: "No Ensemble operator is running: nothing repairs ensembles, takes backups or renews certificates."
            runbook: docs/troubleshooting.md#ensembleoperatordown
        - alert: EnsembleUnmanaged
          expr: count by (namespace, ensemble) (up{ensemble!=""}) unless on(namespace, ensemble) ensemble_voters
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "Members of {{ $labels.namespace }}/{{ $labels.ensemble }} are running, but no operator reports on them."
            runbook: docs/troubleshooting.md#ensembleunmanaged
        - alert: EnsembleNoLeader
          expr: count by (namespace, ensemble) (up{ensemble!=""}) unless on(namespace, ensemble) (leader_uptime{ensemble!=""} or ensemble_quorum_available >= 0)
          for: 2m
          labels: {severity: critical}
          annotations:
            summary: "No member of {{ $labels.namespace }}/{{ $labels.ensemble }} reports that it leads, and the operator does not know its state."
            runbook: docs/troubleshooting.md#ensemblenoleader
        - alert: EnsembleTreeAlmostFull
          expr: max by (namespace, ensemble) (tree_used_percent{ensemble!=""}) >= 80
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "The znodes of {{ $labels.namespace }}/{{ $labels.ensemble }} use 80 % or more of their memory limit."
            runbook: docs/troubleshooting.md#ensembletreealmostfull
        - alert: EnsembleWritesRejected
          expr: max by (namespace, ensemble) (tree_growth_refused{ensemble!=""}) == 1 or max by (namespace, ensemble) (disk_growth_refused{ensemble!=""}) == 1
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.ensemble }} rejects writes that need more memory or disk space."
            runbook: docs/troubleshooting.md#ensemblewritesrejected
        - alert: EnsembleDiskLow
          expr: disk_low{ensemble!=""} == 1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "The disk of {{ $labels.namespace }}/{{ $labels.pod }} is nearly full."
            runbook: docs/troubleshooting.md#ensembledisklow
        - alert: EnsembleDiskCorruption
          expr: increase(scrub_findings{ensemble!=""}[1h]) > 0
          labels: {severity: warning}
          annotations:
            summary: "Scrubbing found damaged files on {{ $labels.namespace }}/{{ $labels.pod }}."
            runbook: docs/troubleshooting.md#ensemblediskcorruption
        - alert: EnsembleCorruptionNotRepaired
          expr: scrub_unrepaired{ensemble!=""} > 0
          for: 10m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.pod }} cannot repair damaged files. A restart may lose its copy of the data."
            runbook: docs/troubleshooting.md#ensemblecorruptionnotrepaired
        - alert: EnsembleScrubOverdue
          expr: scrub_age_seconds{ensemble!=""} > 2 * (scrub_interval_seconds > 0)
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.pod }} has not verified its files for two scrubbing intervals."
            runbook: docs/troubleshooting.md#ensemblescruboverdue
        - alert: EnsembleClientMemoryNearlyFull
          expr: memory_connections_bytes{ensemble!=""} / memory_connections_limit_bytes > 0.6
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.pod }} may have no memory for the clients of a member that restarts."
            runbook: docs/troubleshooting.md#ensembleclientmemorynearlyfull
        - alert: EnsembleClientMemoryExhausted
          expr: increase(client_memory_disconnects{ensemble!=""}[15m]) + increase(client_memory_rejections{ensemble!=""}[15m]) > 0
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.pod }} disconnects clients or rejects requests for lack of memory."
            runbook: docs/troubleshooting.md#ensembleclientmemoryexhausted
