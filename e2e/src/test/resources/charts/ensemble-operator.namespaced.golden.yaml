---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: orders-ensemble-operator
  namespace: shop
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
---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: orders-ensemble-operator
  namespace: bank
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
    resourceNames: [orders-ensemble-operator]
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
  name: orders-ensemble-operator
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
  name: orders-ensemble-operator
subjects:
  - kind: ServiceAccount
    name: given
    namespace: shop
---
# Source: ensemble-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: orders-ensemble-operator
  namespace: bank
  labels:
    app.kubernetes.io/name: ensemble-operator
    app.kubernetes.io/instance: orders
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: ensemble-operator-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: orders-ensemble-operator
subjects:
  - kind: ServiceAccount
    name: given
    namespace: shop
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
    name: given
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
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ensemble-operator
      app.kubernetes.io/instance: orders
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ensemble-operator
        app.kubernetes.io/instance: orders
    spec:
      serviceAccountName: given
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: "ensemble-operator:0.3.0"
          imagePullPolicy: IfNotPresent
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
              value: "shop,bank"
            - name: ENSEMBLE_LEASE_NAME
              value: "orders-ensemble-operator"
            - name: ENSEMBLE_SERVER_IMAGE
              value: "ensemble-server"
            - name: ENSEMBLE_SERVER_TAG
              value: "0.3.0"
            - name: ENSEMBLE_SERVER_PULL_POLICY
              value: "IfNotPresent"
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
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
