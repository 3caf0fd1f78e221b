---
apiVersion: "v1"
kind: "ServiceAccount"
metadata:
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
automountServiceAccountToken: false
---
apiVersion: "v1"
kind: "ConfigMap"
metadata:
  annotations:
    ensemble.dev/size: "3"
    ensemble.dev/ensemble-id: "id-of-the-ensemble"
    ensemble.dev/tls: "peers=Required:operator clients=Required:operator"
    ensemble.dev/pod-defaults: "6 IfNotPresent ensemble-server:0.1.0"
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders-config"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
data:
  zoo.cfg: |
    tickTime=2000
    initLimit=10
    syncLimit=5
    client.certReload=true
    clientPort=2181
    portUnification=false
    secureClientPort=2281
    secureClientPortOnly=true
    ssl.clientAuth=none
    ssl.keyStore.location=/etc/ensemble-tls/own/{myid}.pem
    ssl.keyStore.passwordPath=/etc/ensemble-tls/password
    ssl.quorum.keyStore.location=/etc/ensemble-tls/own/{myid}.pem
    ssl.quorum.keyStore.passwordPath=/etc/ensemble-tls/password
    ssl.quorum.trustStore.location=/etc/ensemble-tls/own/ca.crt
    sslQuorum=true
    sslQuorumReloadCertFiles=true
    dataDir=/var/lib/ensemble
    admin.enableServer=true
    admin.serverPort=8080
    admin.tokenFile=/run/ensemble/token
    admin.operatorKeys=/etc/ensemble/operator-keys.pem
    standaloneEnabled=false
    metricsProvider.httpPort=7000
    reconfigEnabled=true
    ensembleId=id-of-the-ensemble
    bootstrap=unanimous
    server.1=orders-0.orders-peers.shop.svc:2888:3888:participant
    server.2=orders-1.orders-peers.shop.svc:2888:3888:participant
    server.3=orders-2.orders-peers.shop.svc:2888:3888:participant
  operator-keys.pem: |
    PEM
---
apiVersion: "v1"
kind: "Service"
metadata:
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders-peers"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
spec:
  clusterIP: "None"
  ports:
  - name: "client"
    port: 2181
    protocol: "TCP"
    targetPort: "client"
  - name: "peer"
    port: 2888
    protocol: "TCP"
    targetPort: "peer"
  - appProtocol: "tcp"
    name: "election"
    port: 3888
    protocol: "TCP"
    targetPort: 3888
  - name: "admin"
    port: 8080
    protocol: "TCP"
    targetPort: "admin"
  - name: "metrics"
    port: 7000
    protocol: "TCP"
    targetPort: "metrics"
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
  sessionAffinity: "None"
  type: "ClusterIP"
---
apiVersion: "v1"
kind: "Service"
metadata:
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders-client"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
spec:
  ports:
  - name: "secure-client"
    port: 2281
    protocol: "TCP"
    targetPort: "secure-client"
  selector:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
  sessionAffinity: "None"
  type: "ClusterIP"
---
apiVersion: "policy/v1"
kind: "PodDisruptionBudget"
metadata:
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: "ensemble"
      app.kubernetes.io/instance: "orders"
      app.kubernetes.io/component: "server"
  unhealthyPodEvictionPolicy: "IfHealthyBudget"
---
apiVersion: "networking.k8s.io/v1"
kind: "NetworkPolicy"
metadata:
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
spec:
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: "ensemble"
          app.kubernetes.io/instance: "orders"
    ports:
    - port: 2888
      protocol: "TCP"
    - port: 3888
      protocol: "TCP"
  - ports:
    - port: 2181
      protocol: "TCP"
    - port: 2281
      protocol: "TCP"
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: "ensemble-system"
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: "ensemble-backup"
          app.kubernetes.io/instance: "orders"
    ports:
    - port: 8080
      protocol: "TCP"
  - ports:
    - port: 7000
      protocol: "TCP"
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "ensemble"
      app.kubernetes.io/instance: "orders"
  policyTypes:
  - "Ingress"
---
apiVersion: "apps/v1"
kind: "StatefulSet"
metadata:
  annotations:
    ensemble.dev/size: "3"
    ensemble.dev/ensemble-id: "id-of-the-ensemble"
    ensemble.dev/tls: "peers=Required:operator clients=Required:operator"
    ensemble.dev/pod-defaults: "6 IfNotPresent ensemble-server:0.1.0"
    ensemble.dev/revision: "c14af50453c0de51"
  labels:
    app.kubernetes.io/name: "ensemble"
    app.kubernetes.io/instance: "orders"
    app.kubernetes.io/component: "server"
    app.kubernetes.io/managed-by: "ensemble-operator"
  name: "orders"
  namespace: "shop"
  ownerReferences:
  - apiVersion: "ensemble.dev/v1alpha1"
    kind: "Ensemble"
    blockOwnerDeletion: false
    controller: true
    name: "orders"
    uid: "uid-of-the-resource"
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: "Retain"
    whenScaled: "Retain"
  podManagementPolicy: "Parallel"
  replicas: 3
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: "ensemble"
      app.kubernetes.io/instance: "orders"
      app.kubernetes.io/component: "server"
  serviceName: "orders-peers"
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "run,tmp"
        ensemble.dev/config-hash: "552a0ce315458e943af2d6ce1e95053ca8f5839346223d892554e4cd7dfbc83c"
        ensemble.dev/revision: "c14af50453c0de51"
      labels:
        app.kubernetes.io/name: "ensemble"
        app.kubernetes.io/instance: "orders"
        app.kubernetes.io/component: "server"
        app.kubernetes.io/managed-by: "ensemble-operator"
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - "serve"
        - "/etc/ensemble/zoo.cfg"
        - "--first-myid"
        - "1"
        - "--pod-index"
        - "$(POD_INDEX)"
        env:
        - name: "POD_INDEX"
          valueFrom:
            fieldRef:
              apiVersion: "v1"
              fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"
        - name: "JDK_JAVA_OPTIONS"
          value: "-XX:MaxRAMPercentage=60 -XX:+ExitOnOutOfMemoryError"
        image: "ensemble-server:0.1.0"
        imagePullPolicy: "IfNotPresent"
        lifecycle:
          preStop:
            exec:
              command:
              - "/opt/ensemble/bin/ensemble-server"
              - "drain"
              - "--config"
              - "/etc/ensemble/zoo.cfg"
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: "/livez"
            port: "admin"
            scheme: "HTTP"
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 5
        name: "server"
        ports:
        - containerPort: 2888
          name: "peer"
          protocol: "TCP"
        - containerPort: 8080
          name: "admin"
          protocol: "TCP"
        - containerPort: 7000
          name: "metrics"
          protocol: "TCP"
        - containerPort: 2281
          name: "secure-client"
          protocol: "TCP"
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: "/readyz"
            port: "admin"
            scheme: "HTTP"
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        resources:
          limits:
            memory: "1Gi"
          requests:
            cpu: "250m"
            memory: "1Gi"
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - "ALL"
          readOnlyRootFilesystem: true
          runAsNonRoot: true
        startupProbe:
          failureThreshold: 600
          httpGet:
            path: "/startupz"
            port: "admin"
            scheme: "HTTP"
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 2
        terminationMessagePath: "/dev/termination-log"
        terminationMessagePolicy: "FallbackToLogsOnError"
        volumeMounts:
        - mountPath: "/var/lib/ensemble"
          name: "data"
        - mountPath: "/etc/ensemble"
          name: "config"
          readOnly: true
        - mountPath: "/run/ensemble"
          name: "run"
        - mountPath: "/tmp"
          name: "tmp"
        - mountPath: "/etc/ensemble-tls/own"
          name: "tls-own"
          readOnly: true
        - mountPath: "/etc/ensemble-tls/password"
          name: "tls-password"
          readOnly: true
          subPathExpr: "orders-$(POD_INDEX)"
      dnsPolicy: "ClusterFirst"
      enableServiceLinks: false
      restartPolicy: "Always"
      schedulerName: "default-scheduler"
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: "OnRootMismatch"
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: "RuntimeDefault"
      serviceAccountName: "orders"
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: "ensemble"
            app.kubernetes.io/instance: "orders"
            app.kubernetes.io/component: "server"
        maxSkew: 1
        topologyKey: "topology.kubernetes.io/zone"
        whenUnsatisfiable: "ScheduleAnyway"
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: "ensemble"
            app.kubernetes.io/instance: "orders"
            app.kubernetes.io/component: "server"
        maxSkew: 1
        topologyKey: "kubernetes.io/hostname"
        whenUnsatisfiable: "ScheduleAnyway"
      volumes:
      - configMap:
          defaultMode: 420
          name: "orders-config"
        name: "config"
      - emptyDir:
          medium: "Memory"
          sizeLimit: "1Mi"
        name: "run"
      - emptyDir:
          sizeLimit: "64Mi"
        name: "tmp"
      - name: "tls-own"
        secret:
          defaultMode: 288
          secretName: "orders-tls"
      - name: "tls-password"
        secret:
          defaultMode: 288
          secretName: "orders-tls-passwords"
  updateStrategy:
    type: "OnDelete"
  volumeClaimTemplates:
  - apiVersion: "v1"
    kind: "PersistentVolumeClaim"
    metadata:
      annotations:
        ensemble.dev/ensemble-id: "id-of-the-ensemble"
      labels:
        app.kubernetes.io/name: "ensemble"
        app.kubernetes.io/instance: "orders"
        app.kubernetes.io/component: "server"
        app.kubernetes.io/managed-by: "ensemble-operator"
      name: "data"
    spec:
      accessModes:
      - "ReadWriteOnce"
      resources:
        requests:
          storage: "8Gi"
      volumeMode: "Filesystem"
