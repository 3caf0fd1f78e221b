# Generated from operator/api by CrdMain.
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "ensembles.ensemble.dev"
spec:
  group: "ensemble.dev"
  names:
    kind: "Ensemble"
    categories:
    - "ensemble-dev"
    plural: "ensembles"
    shortNames:
    - "ens"
    singular: "ensemble"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.ready"
      name: "READY"
      type: "string"
    - jsonPath: ".status.leader.member"
      name: "LEADER"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"QuorumAvailable\")].status"
      name: "QUORUM"
      type: "string"
    - jsonPath: ".status.quorum.canLose"
      name: "CANLOSE"
      type: "integer"
    - jsonPath: ".status.version.current"
      name: "VERSION"
      type: "string"
    - jsonPath: ".status.phase"
      name: "PHASE"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "AGE"
      type: "date"
    - jsonPath: ".status.operation.waitingFor[0]"
      name: "WAITING-FOR"
      priority: 1
      type: "string"
    - jsonPath: ".status.endpoints.client"
      name: "ENDPOINT"
      priority: 1
      type: "string"
    - jsonPath: ".status.ensembleId"
      name: "ENSEMBLE-ID"
      priority: 1
      type: "string"
    - jsonPath: ".status.metrics.znodes"
      name: "ZNODES"
      priority: 1
      type: "integer"
    - jsonPath: ".status.metrics.connections"
      name: "CLIENTS"
      priority: 1
      type: "integer"
    - jsonPath: ".status.metrics.writesPerSecond"
      name: "WRITES/S"
      priority: 1
      type: "integer"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A replicated coordination service that speaks ZooKeeper's client\
          \ protocol."
        properties:
          spec:
            default:
              replicas: 3
              firstMyid: 1
            description: "Desired state of the ensemble."
            properties:
              allowEvenReplicas:
                default: false
                description: "Whether replicas may be even. An even number of voters\
                  \ tolerates no more failures than one voter less. Default: false."
                type: "boolean"
              auth:
                description: "Authentication settings."
                properties:
                  kerberos:
                    description: "Lets clients authenticate by Kerberos. Default:\
                      \ off. The rules for identities, such as kerberos.removeHostFromPrincipal,\
                      \ belong in config. A change restarts the members one by one."
                    properties:
                      keytabKey:
                        default: "keytab"
                        description: "Key of the keytab in the Secret. Default: keytab."
                        maxLength: 253
                        pattern: "^[-._A-Za-z0-9]+$"
                        type: "string"
                      krb5Conf:
                        description: "Content of krb5.conf. Members take the default\
                          \ realm from it and never contact a KDC, except to log in\
                          \ to ZooKeeper during a migration. Default: the realm of\
                          \ principal is the default realm."
                        maxLength: 32768
                        type: "string"
                      principal:
                        description: "Principal of the members, as SERVICE/HOST@REALM.\
                          \ HOST is one name for all members, * for every host that\
                          \ the keytab has, or _HOST for each member's own name POD.NAME-peers.NAMESPACE.svc."
                        maxLength: 512
                        pattern: "^[-._A-Za-z0-9]+/([-._A-Za-z0-9]+|[*])@[-._A-Za-z0-9]+$"
                        type: "string"
                      secretName:
                        description: "Secret in the same namespace with the keytab.\
                          \ Members load a changed keytab without a restart."
                        pattern: "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$"
                        type: "string"
                    required:
                    - "principal"
                    - "secretName"
                    type: "object"
                  superUser:
                    description: "The superuser, who bypasses all ACLs. Default: none."
                    properties:
                      secretName:
                        description: "Secret in the same namespace with one or both\
                          \ of these keys. password: the password of the user super.\
                          \ digest: lines of the form user:hash, as in ZooKeeper's\
                          \ superDigest. The members reload changed content without\
                          \ a restart; another Secret restarts them one by one."
                        pattern: "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$"
                        type: "string"
                    required:
                    - "secretName"
                    type: "object"
                type: "object"
              availability:
                default:
                  spread:
                    zones: "Preferred"
                    hosts: "Preferred"
                description: "Placement of members. A change of spread restarts them\
                  \ one by one."
                properties:
                  preferredLeaderZone:
                    description: "Zone (topology.kubernetes.io/zone) to move the leader\
                      \ into. Default: none."
                    type: "string"
                  rebalanceClients:
                    description: "Whether to spread the clients evenly over the members\
                      \ after restarts and scaling, by disconnecting idle ones. Do\
                      \ not use it with clients that lose their session on a disconnect,\
                      \ such as ClickHouse. Default: false."
                    type: "boolean"
                  spread:
                    default:
                      zones: "Preferred"
                      hosts: "Preferred"
                    description: "How strictly members are kept in different zones\
                      \ and on different nodes."
                    properties:
                      hosts:
                        default: "Preferred"
                        description: "Whether members run on different nodes. Required:\
                          \ a member that would break the balance is not started.\
                          \ Preferred: members are spread if possible. Off: nodes\
                          \ are ignored. Default: Preferred."
                        enum:
                        - "Off"
                        - "Preferred"
                        - "Required"
                        type: "string"
                      zones:
                        default: "Preferred"
                        description: "Whether members run in different zones. Required:\
                          \ a member that would break the balance is not started.\
                          \ Preferred: members are spread if possible. Off: zones\
                          \ are ignored. Default: Preferred."
                        enum:
                        - "Off"
                        - "Preferred"
                        - "Required"
                        type: "string"
                    type: "object"
                type: "object"
              bootstrap:
                description: "Data that a new ensemble starts with: a backup, or the\
                  \ data of stopped or running ZooKeeper servers. Default: the ensemble\
                  \ starts empty. Can only be set when the Ensemble is created."
                properties:
                  fromBackup:
                    description: "The backup. Its data becomes the initial data of\
                      \ the ensemble; sessions and ephemeral znodes are not restored."
                    properties:
                      claim:
                        description: "Name of the PersistentVolumeClaim that contains\
                          \ the backup, in the same namespace."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                      file:
                        description: "Path of the backup in the volume, or its key\
                          \ in the bucket, as in status.file of the EnsembleBackup."
                        maxLength: 512
                        minLength: 1
                        pattern: "^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$"
                        type: "string"
                      s3:
                        description: "S3 bucket that contains the backup. prefix must\
                          \ not be set, because file is the whole key."
                        properties:
                          bucket:
                            description: "Name of the bucket. It must exist."
                            maxLength: 63
                            minLength: 3
                            pattern: "^[a-z0-9][a-z0-9.-]*[a-z0-9]$"
                            type: "string"
                          endpoint:
                            description: "URL of the object store, such as https://minio.storage.svc:9000.\
                              \ Default: Amazon S3 in the region."
                            maxLength: 512
                            pattern: "^https?://[^/?#@\\s]+/?$"
                            type: "string"
                          pathStyle:
                            description: "Whether requests have the name of the bucket\
                              \ in their path (true) or in the host name (false).\
                              \ Default: true with an endpoint, false without one."
                            type: "boolean"
                          prefix:
                            description: "Directory in the bucket, which is put in\
                              \ front of the keys. Default: none."
                            maxLength: 200
                            pattern: "^([A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*)?$"
                            type: "string"
                          region:
                            default: "us-east-1"
                            description: "Region of the bucket. Default: us-east-1."
                            maxLength: 64
                            pattern: "^[A-Za-z0-9-]+$"
                            type: "string"
                          secretName:
                            description: "Secret in the same namespace with the keys\
                              \ AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Optional\
                              \ keys: AWS_SESSION_TOKEN, and ca.crt with the CA of\
                              \ the object store's certificate. The credentials need\
                              \ permission to list the bucket and to read, write and\
                              \ delete its objects. Default: none; the Job uses the\
                              \ role that Amazon EKS gives to its service account."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                        required:
                        - "bucket"
                        type: "object"
                    required:
                    - "file"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "fromBackup must have either claim or s3"
                      rule: "has(self.claim) != has(self.s3)"
                    - message: "fromBackup.s3 has no prefix: file is the whole key,\
                        \ as status.file of the EnsembleBackup is"
                      rule: "!has(self.s3) || !has(self.s3.prefix)"
                  fromMigration:
                    description: "Whether the ensemble gets its data from a running\
                      \ ZooKeeper through an EnsembleMigration. No member runs until\
                      \ one refers to this Ensemble. Default: false."
                    type: "boolean"
                  fromVolume:
                    description: "A copy of the volumes of one member of another ensemble,\
                      \ such as a PVC made from a VolumeSnapshot. The new ensemble\
                      \ gets its data, without sessions and ephemeral znodes."
                    properties:
                      claim:
                        description: "Name of the PVC with the copy of the member's\
                          \ PVC data-POD."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                      snapshotsClaim:
                        description: "Name of the PVC with the copy of its PVC snapshots-POD,\
                          \ if it has one."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                    required:
                    - "claim"
                    type: "object"
                  fromZooKeeper:
                    description: "Stopped ZooKeeper servers, 3.4 to 3.9. Their data\
                      \ becomes the initial data of the ensemble and is not modified."
                    properties:
                      acceptMissing:
                        default: false
                        description: "Whether to import as much as possible if files\
                          \ or ACLs are missing. The log of the Job NAME-import lists\
                          \ each loss. Default: false."
                        type: "boolean"
                      claims:
                        description: "The data of each server. The newest is imported,\
                          \ which is that of the server ZooKeeper would elect as leader."
                        items:
                          description: "PVCs of one ZooKeeper server."
                          properties:
                            logClaim:
                              description: "Name of the PersistentVolumeClaim that\
                                \ contains the server's dataLogDir. Default: the same\
                                \ PVC."
                              maxLength: 253
                              minLength: 1
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              type: "string"
                            logPath:
                              description: "Path of the dataLogDir in its volume.\
                                \ Default: the dataDir, or the root of logClaim."
                              maxLength: 512
                              pattern: "^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$"
                              type: "string"
                            name:
                              description: "Name of the PersistentVolumeClaim that\
                                \ contains the server's dataDir, in the same namespace."
                              maxLength: 253
                              minLength: 1
                              pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                              type: "string"
                            path:
                              description: "Path of the dataDir in the volume: the\
                                \ directory that contains version-2. For volumes of\
                                \ Bitnami's chart: data. Default: the root of the\
                                \ volume."
                              maxLength: 512
                              pattern: "^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$"
                              type: "string"
                          required:
                          - "name"
                          type: "object"
                        maxItems: 15
                        minItems: 1
                        type: "array"
                        x-kubernetes-validations:
                        - message: "fromZooKeeper.claims must list each server once"
                          rule: "self.all(c, self.exists_one(o, o == c))"
                      folders:
                        description: "The data of each server in the bucket. The newest\
                          \ is imported."
                        items:
                          description: "Directory of one ZooKeeper server in a bucket."
                          properties:
                            logPath:
                              description: "Directory with a copy of the server's\
                                \ dataLogDir. Default: the same directory."
                              maxLength: 512
                              pattern: "^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$"
                              type: "string"
                            path:
                              description: "Directory with a copy of the server's\
                                \ dataDir, below s3.prefix: the one that contains\
                                \ version-2."
                              maxLength: 512
                              minLength: 1
                              pattern: "^[A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*$"
                              type: "string"
                          required:
                          - "path"
                          type: "object"
                        maxItems: 15
                        minItems: 1
                        type: "array"
                        x-kubernetes-validations:
                        - message: "fromZooKeeper.folders must list each server once"
                          rule: "self.all(c, self.exists_one(o, o == c))"
                      s3:
                        description: "S3 bucket with copies of the servers' directories.\
                          \ Its credentials need only to list the bucket and to read\
                          \ its objects."
                        properties:
                          bucket:
                            description: "Name of the bucket. It must exist."
                            maxLength: 63
                            minLength: 3
                            pattern: "^[a-z0-9][a-z0-9.-]*[a-z0-9]$"
                            type: "string"
                          endpoint:
                            description: "URL of the object store, such as https://minio.storage.svc:9000.\
                              \ Default: Amazon S3 in the region."
                            maxLength: 512
                            pattern: "^https?://[^/?#@\\s]+/?$"
                            type: "string"
                          pathStyle:
                            description: "Whether requests have the name of the bucket\
                              \ in their path (true) or in the host name (false).\
                              \ Default: true with an endpoint, false without one."
                            type: "boolean"
                          prefix:
                            description: "Directory in the bucket, which is put in\
                              \ front of the keys. Default: none."
                            maxLength: 200
                            pattern: "^([A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*)?$"
                            type: "string"
                          region:
                            default: "us-east-1"
                            description: "Region of the bucket. Default: us-east-1."
                            maxLength: 64
                            pattern: "^[A-Za-z0-9-]+$"
                            type: "string"
                          secretName:
                            description: "Secret in the same namespace with the keys\
                              \ AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Optional\
                              \ keys: AWS_SESSION_TOKEN, and ca.crt with the CA of\
                              \ the object store's certificate. The credentials need\
                              \ permission to list the bucket and to read, write and\
                              \ delete its objects. Default: none; the Job uses the\
                              \ role that Amazon EKS gives to its service account."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                        required:
                        - "bucket"
                        type: "object"
                      servers:
                        description: "Number of voting servers that the ZooKeeper\
                          \ ensemble had. The data of a majority of them is required.\
                          \ Valid: 1 to 15."
                        maximum: 15.0
                        minimum: 1.0
                        type: "integer"
                      sessions:
                        default: "Keep"
                        description: "Keep or End. Keep: clients keep their sessions\
                          \ and ephemeral znodes, as after a restart of all servers.\
                          \ End: the sessions expire. Default: Keep."
                        enum:
                        - "End"
                        - "Keep"
                        type: "string"
                    required:
                    - "servers"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "fromZooKeeper must have either claims, or s3 and folders"
                      rule: "has(self.claims) != has(self.s3) && has(self.s3) == has(self.folders)"
                    - message: "fromZooKeeper must list the data of a majority of\
                        \ the servers: fewer may lack acknowledged writes"
                      rule: "[has(self.claims) ? size(self.claims) : 0, has(self.folders)\
                        \ ? size(self.folders) : 0].exists(n, n * 2 > self.servers\
                        \ && n <= self.servers)"
                type: "object"
                x-kubernetes-validations:
                - message: "spec.bootstrap must have exactly one of fromBackup, fromVolume,\
                    \ fromZooKeeper and fromMigration: true"
                  rule: "[has(self.fromBackup), has(self.fromVolume), has(self.fromZooKeeper),\
                    \ has(self.fromMigration) && self.fromMigration].exists_one(b,\
                    \ b)"
              config:
                additionalProperties:
                  maxLength: 1024
                  type: "string"
                description: "Settings of the server, with keys and values as in zoo.cfg.\
                  \ Keys that the operator sets itself, such as ports, directories\
                  \ and server.N, are rejected. A change restarts the members one\
                  \ by one, unless it only concerns limits and other keys that the\
                  \ members reload while they run."
                maxProperties: 128
                type: "object"
                x-kubernetes-validations:
                - message: "a key of spec.config may contain only letters, digits,\
                    \ '.', '_' and '-'"
                  rule: "self.all(k, k.matches('^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$'))"
                - message: "spec.config contains a key that the operator sets itself:\
                    \ ports, directories, membership (server., group., weight.), bootstrap,\
                    \ ensembleId, version, myid, peerType, electionAlg, reconfigEnabled,\
                    \ standaloneEnabled, dynamicConfigFile, admin.enableServer, admin.server*,\
                    \ admin.tokenFile, admin.operatorKeys and metricsProvider. are\
                    \ reserved; remove it"
                  rule: "self.all(k, !k.matches('^(zookeeper[.])?(dataDir|dataLogDir|clientPort|clientPortAddress|secureClientPort|secureClientPortAddress|secureClientPortOnly|dynamicConfigFile|reconfigEnabled|standaloneEnabled|bootstrap|ensembleId|myid|version|peerType|electionAlg|admin[.](enableServer|serverPort|serverAddress|tokenFile|operatorKeys)|(server|group|weight|metricsProvider)[.].*)$'))"
                - message: "a value of spec.config has at most 1024 characters, and\
                    \ no line break, control character or backslash"
                  rule: "self.all(k, self[k].size() <= 1024 && !self[k].matches('[\\\
                    \\x00-\\\\x1f\\\\\\\\]'))"
                - message: "spec.config[admin.forceHttps] must be false: probes and\
                    \ the operator use HTTP"
                  rule: "(!('admin.forceHttps' in self) || self['admin.forceHttps']\
                    \ in ['false', 'False']) && (!('zookeeper.admin.forceHttps' in\
                    \ self) || self['zookeeper.admin.forceHttps'] in ['false', 'False'])"
              firstMyid:
                default: 1
                description: "myid of the first member; the member with ordinal n\
                  \ has the myid firstMyid + n. Valid: 1 to 100, where the myid of\
                  \ the last voter must not exceed 100 either. Default: 1. Cannot\
                  \ be changed."
                maximum: 100.0
                minimum: 1.0
                type: "integer"
                x-kubernetes-validations:
                - message: "spec.firstMyid cannot be changed: members keep their myid\
                    \ permanently"
                  rule: "self == oldSelf"
              hibernate:
                default: false
                description: "Whether to stop all members. Volumes, membership and\
                  \ Services are kept; false starts the members again. Default: false."
                type: "boolean"
              image:
                description: "Image of the server, if it is not the operator's default.\
                  \ A change restarts the members one by one."
                properties:
                  digest:
                    description: "Digest of the image, such as sha256:... with 64\
                      \ hexadecimal digits. Takes precedence over the tag."
                    pattern: "^sha256:[0-9a-f]{64}$"
                    type: "string"
                  pullPolicy:
                    description: "When nodes pull the image: Always, IfNotPresent\
                      \ or Never. Default: the operator's setting, normally IfNotPresent."
                    enum:
                    - "Always"
                    - "IfNotPresent"
                    - "Never"
                    type: "string"
                  pullSecrets:
                    description: "Names of the Secrets with credentials for the registry,\
                      \ in the same namespace."
                    items:
                      maxLength: 253
                      type: "string"
                    maxItems: 16
                    type: "array"
                  repository:
                    description: "Registry and name of the image, without a tag. Default:\
                      \ the operator's default image."
                    maxLength: 255
                    pattern: "^[a-z0-9]([a-zA-Z0-9._:/-]*[a-zA-Z0-9])?$"
                    type: "string"
                  tag:
                    description: "Tag of the image. Default: spec.version."
                    pattern: "^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "spec.image.repository must not end in a tag: put it into\
                    \ spec.image.tag"
                  rule: "!has(self.repository) || has(self.digest) || !self.repository.matches(':[^/]*$')"
              inheritedMetadata:
                description: "Labels and annotations for every object that the operator\
                  \ creates: pods, PVCs, Services, Secrets, Jobs and the others. A\
                  \ change restarts the members one by one."
                properties:
                  annotations:
                    additionalProperties:
                      type: "string"
                    description: "Additional annotations. Keys that start with ensemble.dev/\
                      \ are rejected."
                    maxProperties: 64
                    type: "object"
                    x-kubernetes-validations:
                    - message: "annotations that start with ensemble.dev/ are set\
                        \ by the operator"
                      rule: "self.all(k, !k.startsWith('ensemble.dev/'))"
                  labels:
                    additionalProperties:
                      type: "string"
                    description: "Additional labels. The operator's own are rejected:\
                      \ ensemble.dev/* and app.kubernetes.io/name, instance, component\
                      \ and managed-by."
                    maxProperties: 64
                    type: "object"
                    x-kubernetes-validations:
                    - message: "ensemble.dev/* and app.kubernetes.io/name, instance,\
                        \ component and managed-by are set by the operator"
                      rule: "self.all(k, !k.matches('^(ensemble[.]dev/.*|app[.]kubernetes[.]io/(name|instance|component|managed-by))$'))"
                type: "object"
              jvm:
                default:
                  maxRAMPercentage: 60
                description: "JVM settings of the members. A change restarts the members\
                  \ one by one."
                properties:
                  maxRAMPercentage:
                    default: 60
                    description: "Heap size in percent of the container's memory limit,\
                      \ or of the memory request if there is no limit. Valid: 10 to\
                      \ 90. Default: 60, which gives the heap 80 percent of the memory\
                      \ above 1Gi."
                    maximum: 90.0
                    minimum: 10.0
                    type: "integer"
                  options:
                    description: "Additional command-line options, such as -Xlog:gc.\
                      \ Each must start with - and contain no white space, quotes\
                      \ or @."
                    items:
                      maxLength: 256
                      type: "string"
                    maxItems: 32
                    type: "array"
                    x-kubernetes-validations:
                    - message: "each of spec.jvm.options must start with '-' and contain\
                        \ no white space, quote or '@'"
                      rule: "self.all(o, o.matches('^-[^\\\\s\"\\'@]+$'))"
                type: "object"
              listeners:
                default:
                  external:
                    type: "None"
                description: "Services for clients: NAME-client in the cluster, and\
                  \ NAME-external for clients outside it. A change restarts nothing."
                properties:
                  external:
                    default:
                      type: "None"
                    description: "The Service NAME-external for clients outside the\
                      \ cluster. Default: none."
                    properties:
                      annotations:
                        additionalProperties:
                          type: "string"
                        description: "Annotations of the Service, such as the settings\
                          \ of a cloud's load balancer."
                        maxProperties: 64
                        type: "object"
                      perMember:
                        description: "Adds a Service POD-external of the same type\
                          \ for each member; status.endpoints.external then lists\
                          \ their addresses. An empty object is enough. Default: no\
                          \ such Services."
                        properties:
                          annotations:
                            additionalProperties:
                              type: "string"
                            description: "Annotations of these Services. In a value,\
                              \ {pod} is replaced by the name of the member's pod."
                            maxProperties: 64
                            type: "object"
                        type: "object"
                      sourceRanges:
                        description: "Address ranges from which the load balancer\
                          \ accepts clients, such as 203.0.113.0/24. Only valid with\
                          \ type LoadBalancer. Default: any address."
                        items:
                          maxLength: 64
                          type: "string"
                        maxItems: 64
                        type: "array"
                        x-kubernetes-validations:
                        - message: "each of spec.listeners.external.sourceRanges must\
                            \ be a CIDR range, such as 203.0.113.0/24 or 2001:db8::/32"
                          rule: "self.all(r, r.matches('^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)/[0-9]{1,3}$'))"
                      type:
                        default: "None"
                        description: "Type of the Service: LoadBalancer, NodePort,\
                          \ or None for no Service. Default: None. It has the same\
                          \ ports as the Service NAME-client. Clients connect to the\
                          \ address in status.endpoints.external. A change restarts\
                          \ nothing."
                        enum:
                        - "LoadBalancer"
                        - "NodePort"
                        - "None"
                        type: "string"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "spec.listeners.external.sourceRanges needs type LoadBalancer:\
                        \ Kubernetes ignores it for other types"
                      rule: "!has(self.sourceRanges) || size(self.sourceRanges) ==\
                        \ 0 || self.type == 'LoadBalancer'"
                  ipFamilies:
                    description: "ipFamilies of both Services. Valid: IPv4 or IPv6\
                      \ with SingleStack, and both of them, in any order, with PreferDualStack\
                      \ or RequireDualStack. Default: chosen by Kubernetes. Kubernetes\
                      \ refuses to change the first one of an existing Service."
                    items:
                      enum:
                      - "IPv4"
                      - "IPv6"
                      type: "string"
                    maxItems: 2
                    type: "array"
                  ipFamilyPolicy:
                    description: "ipFamilyPolicy of both Services: SingleStack, PreferDualStack\
                      \ or RequireDualStack. Default: that of Kubernetes, SingleStack\
                      \ for a new Service. A Service keeps what it has if the field\
                      \ is removed."
                    enum:
                    - "PreferDualStack"
                    - "RequireDualStack"
                    - "SingleStack"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "spec.listeners.ipFamilies must be [IPv4] or [IPv6] with\
                    \ ipFamilyPolicy SingleStack or none, and [IPv4, IPv6] or [IPv6,\
                    \ IPv4] with PreferDualStack or RequireDualStack"
                  rule: "!has(self.ipFamilies) || size(self.ipFamilies) == 0 || (has(self.ipFamilyPolicy)\
                    \ && self.ipFamilyPolicy != 'SingleStack' ? size(self.ipFamilies)\
                    \ == 2 && self.ipFamilies[0] != self.ipFamilies[1] : size(self.ipFamilies)\
                    \ == 1)"
              networkPolicy:
                default:
                  enabled: true
                description: "Restricts who can connect to the members. A change restarts\
                  \ nothing."
                properties:
                  clientsFrom:
                    description: "Where clients may connect from: a list as in the\
                      \ field \"from\" of a NetworkPolicy. Default: anywhere."
                    items:
                      type: "object"
                      x-kubernetes-preserve-unknown-fields: true
                    maxItems: 64
                    type: "array"
                  enabled:
                    default: true
                    description: "Whether a NetworkPolicy restricts connections. It\
                      \ admits other members, the operator, backup Jobs, the clients\
                      \ in clientsFrom, and any source to the metrics port. Default:\
                      \ true."
                    type: "boolean"
                type: "object"
              observers:
                default:
                  replicas: 0
                  firstMyid: 101
                description: "Observers: members that serve reads and forward writes\
                  \ to the leader, but do not vote or count toward the quorum. Default:\
                  \ none."
                properties:
                  firstMyid:
                    default: 101
                    description: "myid of the first observer; the observer with ordinal\
                      \ n has the myid firstMyid + n. Valid: 101 to 239. Default:\
                      \ 101. Cannot be changed."
                    maximum: 239.0
                    minimum: 101.0
                    type: "integer"
                    x-kubernetes-validations:
                    - message: "spec.observers.firstMyid cannot be changed: members\
                        \ keep their myid permanently"
                      rule: "self == oldSelf"
                  replicas:
                    default: 0
                    description: "Number of observers. Valid: 0 to 16; the leader\
                      \ sends every write to each of them. Default: 0. Can be changed\
                      \ at any time without a restart."
                    maximum: 16.0
                    minimum: 0.0
                    type: "integer"
                type: "object"
              paused:
                default: false
                description: "Whether reconciliation is paused. While true, the operator\
                  \ changes nothing and only updates the status. Default: false."
                type: "boolean"
              podTemplate:
                description: "Changes to the members' pods: labels, annotations, and\
                  \ any fields of a pod's spec. A change restarts the members one\
                  \ by one."
                properties:
                  metadata:
                    description: "Additional labels and annotations of the pods."
                    properties:
                      annotations:
                        additionalProperties:
                          type: "string"
                        description: "Additional annotations. Keys that start with\
                          \ ensemble.dev/ are rejected."
                        maxProperties: 64
                        type: "object"
                        x-kubernetes-validations:
                        - message: "annotations that start with ensemble.dev/ are\
                            \ set by the operator"
                          rule: "self.all(k, !k.startsWith('ensemble.dev/'))"
                      labels:
                        additionalProperties:
                          type: "string"
                        description: "Additional labels. Keys that start with app.kubernetes.io/\
                          \ or ensemble.dev/ are rejected."
                        maxProperties: 64
                        type: "object"
                        x-kubernetes-validations:
                        - message: "labels that start with app.kubernetes.io/ or ensemble.dev/\
                            \ are set by the operator"
                          rule: "self.all(k, !k.startsWith('app.kubernetes.io/') &&\
                            \ !k.startsWith('ensemble.dev/'))"
                    type: "object"
                  spec:
                    description: "Any fields of a pod's spec. They are merged over\
                      \ the operator's pod by the rules of kubectl patch: containers,\
                      \ volumes and env by name. The container of the server is named\
                      \ server. Its image, resources, command, arguments and probes\
                      \ cannot be changed here; see spec.probes."
                    properties:
                      affinity:
                        description: "Affinity, as in the spec of a pod."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      nodeSelector:
                        additionalProperties:
                          type: "string"
                        description: "Labels that a node must have to run a member."
                        maxProperties: 64
                        type: "object"
                      priorityClassName:
                        description: "PriorityClass of the pods. Default: the default\
                          \ class of the cluster."
                        type: "string"
                      resources:
                        description: "The same as spec.resources. Only one of the\
                          \ two can be set."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      runtimeClassName:
                        description: "RuntimeClass of the pods. Default: the default\
                          \ runtime of the nodes."
                        type: "string"
                      schedulerName:
                        description: "Scheduler of the pods. Default: default-scheduler."
                        type: "string"
                      tolerations:
                        description: "Tolerations, as in the spec of a pod."
                        items:
                          type: "object"
                          x-kubernetes-preserve-unknown-fields: true
                        maxItems: 64
                        type: "array"
                    type: "object"
                    x-kubernetes-preserve-unknown-fields: true
                type: "object"
              probes:
                description: "Timing of the members' probes. A change restarts the\
                  \ members one by one."
                properties:
                  liveness:
                    description: "Liveness probe. Defaults: periodSeconds 10, failureThreshold\
                      \ 6, timeoutSeconds 5."
                    properties:
                      failureThreshold:
                        description: "Consecutive failures after which the probe has\
                          \ failed."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                      initialDelaySeconds:
                        description: "Seconds before the first probe. Default: 0."
                        maximum: 86400.0
                        minimum: 0.0
                        type: "integer"
                      periodSeconds:
                        description: "Seconds between two probes."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                      timeoutSeconds:
                        description: "Seconds after which a probe times out."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                  readiness:
                    description: "Readiness probe. Defaults: periodSeconds 2, failureThreshold\
                      \ 2, timeoutSeconds 2."
                    properties:
                      failureThreshold:
                        description: "Consecutive failures after which the probe has\
                          \ failed."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                      initialDelaySeconds:
                        description: "Seconds before the first probe. Default: 0."
                        maximum: 86400.0
                        minimum: 0.0
                        type: "integer"
                      periodSeconds:
                        description: "Seconds between two probes."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                      timeoutSeconds:
                        description: "Seconds after which a probe times out."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                  startup:
                    description: "Startup probe; limits how long a member may take\
                      \ to load its data. Defaults: periodSeconds 1, failureThreshold\
                      \ 600, timeoutSeconds 2."
                    properties:
                      failureThreshold:
                        description: "Consecutive failures after which the probe has\
                          \ failed."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                      initialDelaySeconds:
                        description: "Seconds before the first probe. Default: 0."
                        maximum: 86400.0
                        minimum: 0.0
                        type: "integer"
                      periodSeconds:
                        description: "Seconds between two probes."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                      timeoutSeconds:
                        description: "Seconds after which a probe times out."
                        maximum: 86400.0
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                type: "object"
              replicas:
                default: 3
                description: "Number of voters. Valid: 1, 3, 5, 7 or 9; even numbers\
                  \ need allowEvenReplicas. Default: 3. Can be changed at any time\
                  \ without a restart: voters are added and removed two at a time."
                maximum: 9.0
                minimum: 1.0
                type: "integer"
              resources:
                description: "CPU and memory of each member's container: requests\
                  \ and limits as in a pod. Defaults: 1Gi of memory as request and\
                  \ limit, 250m of CPU as request, no CPU limit. A memory limit of\
                  \ 0 means no limit. Cannot be combined with podTemplate.spec.resources.\
                  \ A change restarts the members one by one."
                type: "object"
                x-kubernetes-preserve-unknown-fields: true
              restartedAt:
                description: "Restarts the members one by one when it changes. Valid:\
                  \ a time in UTC such as 2026-01-01T00:00:00Z; it does not have to\
                  \ be the current time."
                pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\\
                  .[0-9]+)?Z$"
                type: "string"
              storage:
                default:
                  type: "Persistent"
                  log:
                    size: "8Gi"
                  retention:
                    whenDeleted: "Retain"
                    whenScaled: "Retain"
                description: "Volumes of the members."
                properties:
                  allowReplacement:
                    description: "Whether size may decrease and storageClassName may\
                      \ change. The operator then deletes each PVC that is larger\
                      \ or has another class, one member at a time, and the member\
                      \ copies the data from the leader. Needs at least 3 voters.\
                      \ Default: false."
                    type: "boolean"
                  log:
                    default:
                      size: "8Gi"
                    description: "Volume of each member for its transaction log, and\
                      \ for its snapshots unless they have a volume of their own."
                    properties:
                      size:
                        default: "8Gi"
                        description: "Size of the volume. Valid: an integer with Mi,\
                          \ Gi, Ti, M, G or T. Default: 8Gi. It can be increased without\
                          \ a restart if the StorageClass allows that, and decreased\
                          \ only with allowReplacement."
                        maxLength: 8
                        pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti|M|G|T)$"
                        type: "string"
                      storageClassName:
                        description: "StorageClass of the volume. Default: the default\
                          \ class of the cluster. Can be changed only with allowReplacement."
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                    type: "object"
                  retention:
                    default:
                      whenDeleted: "Retain"
                      whenScaled: "Retain"
                    description: "Whether volumes are deleted when they are no longer\
                      \ used."
                    properties:
                      whenDeleted:
                        default: "Retain"
                        description: "What happens to all volumes when the Ensemble\
                          \ is deleted: Retain or Delete. Default: Retain. A new Ensemble\
                          \ of the same name continues with retained volumes. With\
                          \ Delete, the deletion of the Ensemble waits for the operator."
                        enum:
                        - "Delete"
                        - "Retain"
                        type: "string"
                      whenScaled:
                        default: "Retain"
                        description: "What happens to the volumes of a member that\
                          \ is removed by a smaller number of replicas: Retain or\
                          \ Delete. Default: Retain."
                        enum:
                        - "Delete"
                        - "Retain"
                        type: "string"
                    type: "object"
                  snapshots:
                    description: "Separate volume of each member for snapshots, so\
                      \ that writing them does not slow down the transaction log.\
                      \ Default: snapshots are on the same volume as the log. Can\
                      \ only be added when the Ensemble is created, and cannot be\
                      \ removed."
                    properties:
                      size:
                        default: "8Gi"
                        description: "Size of the volume. Valid: an integer with Mi,\
                          \ Gi, Ti, M, G or T. Default: 8Gi. It can be increased without\
                          \ a restart if the StorageClass allows that, and decreased\
                          \ only with allowReplacement."
                        maxLength: 8
                        pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti|M|G|T)$"
                        type: "string"
                      storageClassName:
                        description: "StorageClass of the volume. Default: the default\
                          \ class of the cluster. Can be changed only with allowReplacement."
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                    type: "object"
                  type:
                    default: "Persistent"
                    description: "Persistent: a PVC for each volume. Ephemeral, for\
                      \ tests only: emptyDir volumes, whose data is lost with the\
                      \ pod. Default: Persistent. Cannot be changed."
                    enum:
                    - "Ephemeral"
                    - "Persistent"
                    type: "string"
                    x-kubernetes-validations:
                    - message: "spec.storage.type cannot be changed; create another\
                        \ Ensemble"
                      rule: "self == oldSelf"
                type: "object"
                x-kubernetes-validations:
                - message: "spec.storage.snapshots cannot be added or removed: the\
                    \ members' data would have to move; create another Ensemble, with\
                    \ a backup of this one"
                  rule: "has(self.snapshots) == has(oldSelf.snapshots)"
                - message: "storageClassName cannot be changed: a volume keeps its\
                    \ class; set spec.storage.allowReplacement to replace the volumes\
                    \ one member at a time"
                  rule: "(has(self.allowReplacement) && self.allowReplacement) ||\
                    \ ((!has(self.log) || !has(oldSelf.log) || (has(self.log.storageClassName)\
                    \ ? has(oldSelf.log.storageClassName) && self.log.storageClassName\
                    \ == oldSelf.log.storageClassName : !has(oldSelf.log.storageClassName)))\
                    \ && (!has(self.snapshots) || !has(oldSelf.snapshots) || (has(self.snapshots.storageClassName)\
                    \ ? has(oldSelf.snapshots.storageClassName) && self.snapshots.storageClassName\
                    \ == oldSelf.snapshots.storageClassName : !has(oldSelf.snapshots.storageClassName))))"
                - message: "the size may only grow; set spec.storage.allowReplacement\
                    \ to replace the volumes by smaller ones, one member at a time"
                  rule: "(has(self.allowReplacement) && self.allowReplacement) ||\
                    \ ((!has(self.log) || !has(oldSelf.log) || !isQuantity(self.log.size)\
                    \ || quantity(self.log.size).compareTo(quantity(oldSelf.log.size))\
                    \ >= 0) && (!has(self.snapshots) || !has(oldSelf.snapshots) ||\
                    \ !isQuantity(self.snapshots.size) || quantity(self.snapshots.size).compareTo(quantity(oldSelf.snapshots.size))\
                    \ >= 0))"
              tls:
                description: "TLS for connections between members and for clients.\
                  \ A change restarts the members one by one, up to three times; clients\
                  \ and members stay connected meanwhile."
                properties:
                  authority:
                    description: "Certificate authority (CA) that the operator manages\
                      \ for this ensemble. It is used wherever neither secretName\
                      \ nor issuerRef is set."
                    properties:
                      overlap:
                        default: "24h"
                        description: "Time between the publication of a new CA in\
                          \ the ConfigMap NAME-ca and its first signature, so that\
                          \ clients can learn to trust it. Only used if the operator\
                          \ issues the certificate for clients. Valid: a duration\
                          \ such as 90s, 10m or 1h30m. Default: 24h."
                        pattern: "^(0s|[1-9][0-9]{0,4}(s|m|h([1-5]?[0-9]m)?))$"
                        type: "string"
                      rotatedAt:
                        description: "Changing this value rotates the CA and all certificates\
                          \ that it has signed, without a restart. Valid: a time in\
                          \ UTC such as 2026-01-01T00:00:00Z; it does not have to\
                          \ be the current time."
                        pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\\
                          .[0-9]+)?Z$"
                        type: "string"
                    type: "object"
                  client:
                    description: "TLS for clients, on port 2281. Default: plaintext\
                      \ only, on port 2181. An empty object is enough to turn it on:\
                      \ the operator then issues and renews the certificate."
                    properties:
                      clientAuth:
                        default: "None"
                        description: "Whether clients present a certificate. None:\
                          \ they are not asked. Want: they may, and it must be valid.\
                          \ Need: they must. Default: None. Want and Need require\
                          \ a Secret with the clients' CAs: trustSecretName, secretName\
                          \ or issuerRef."
                        enum:
                        - "Need"
                        - "None"
                        - "Want"
                        type: "string"
                      commonName:
                        description: "Common name (CN) of the certificate. Ignored\
                          \ with secretName. Default with issuerRef: NAME-client.NAMESPACE.svc."
                        maxLength: 64
                        minLength: 1
                        pattern: "^[A-Za-z0-9*]([A-Za-z0-9 ._-]*[A-Za-z0-9])?$"
                        type: "string"
                      dnsNames:
                        description: "Additional DNS names in the certificate, such\
                          \ as zk.example.com or *.zk.example.com. Ignored with secretName.\
                          \ A change restarts nothing."
                        items:
                          maxLength: 253
                          type: "string"
                        maxItems: 64
                        type: "array"
                      includeLoadBalancer:
                        description: "Whether the certificate includes the addresses\
                          \ of the load balancers of spec.listeners.external. Default:\
                          \ true."
                        type: "boolean"
                      ipAddresses:
                        description: "Additional IP addresses in the certificate.\
                          \ Ignored with secretName."
                        items:
                          maxLength: 45
                          type: "string"
                        maxItems: 64
                        type: "array"
                      issuerRef:
                        description: "Issuer of cert-manager that issues and renews\
                          \ the certificate. Cannot be combined with secretName."
                        properties:
                          group:
                            default: "cert-manager.io"
                            description: "API group of the issuer. Default: cert-manager.io."
                            maxLength: 253
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                          kind:
                            default: "Issuer"
                            description: "Kind of the issuer: Issuer (in the same\
                              \ namespace), ClusterIssuer, or a kind of another group.\
                              \ Default: Issuer."
                            maxLength: 63
                            pattern: "^[A-Za-z]+$"
                            type: "string"
                          name:
                            description: "Name of the issuer."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                        required:
                        - "name"
                        type: "object"
                      mode:
                        default: "Permissive"
                        description: "Whether clients may still use plaintext. Permissive:\
                          \ clients can use plaintext on port 2181 and TLS on port\
                          \ 2281. Required: only TLS on port 2281. Disabled: only\
                          \ plaintext, as without spec.tls.client. Default: Permissive.\
                          \ After a change to Required the plaintext port stays open\
                          \ until every member has the TLS port."
                        enum:
                        - "Disabled"
                        - "Permissive"
                        - "Required"
                        type: "string"
                      secretName:
                        description: "Secret in the same namespace with tls.crt and\
                          \ tls.key (PKCS #8), and with ca.crt if clients present\
                          \ certificates. The members reload changed content without\
                          \ a restart. Default: the operator issues and renews the\
                          \ certificate; clients find the CA to trust in the ConfigMap\
                          \ NAME-ca."
                        pattern: "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$"
                        type: "string"
                      trustSecretName:
                        description: "Secret in the same namespace whose ca.crt contains\
                          \ the CAs of the clients' certificates. Default: ca.crt\
                          \ of the Secret with the server's certificate."
                        pattern: "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$"
                        type: "string"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "spec.tls.client.secretName and issuerRef cannot be\
                        \ given together"
                      rule: "!has(self.secretName) || !has(self.issuerRef)"
                    - message: "spec.tls.client.clientAuth asks clients for certificates,\
                        \ so trustSecretName must name a Secret whose ca.crt contains\
                        \ their CAs"
                      rule: "!has(self.clientAuth) || self.clientAuth == 'None' ||\
                        \ has(self.secretName) || has(self.trustSecretName) || has(self.issuerRef)"
                  peer:
                    description: "TLS between members. Default for new ensembles:\
                      \ required, with certificates that the operator issues and renews.\
                      \ An ensemble that uses plaintext switches to that with an empty\
                      \ object."
                    properties:
                      commonName:
                        description: "Common name (CN) of the members' certificates.\
                          \ Ignored with secretName. Default with issuerRef: the certificate's\
                          \ DNS name."
                        maxLength: 64
                        minLength: 1
                        pattern: "^[A-Za-z0-9*]([A-Za-z0-9 ._-]*[A-Za-z0-9])?$"
                        type: "string"
                      issuerRef:
                        description: "Issuer of cert-manager that issues and renews\
                          \ the members' certificate. Cannot be combined with secretName."
                        properties:
                          group:
                            default: "cert-manager.io"
                            description: "API group of the issuer. Default: cert-manager.io."
                            maxLength: 253
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                          kind:
                            default: "Issuer"
                            description: "Kind of the issuer: Issuer (in the same\
                              \ namespace), ClusterIssuer, or a kind of another group.\
                              \ Default: Issuer."
                            maxLength: 63
                            pattern: "^[A-Za-z]+$"
                            type: "string"
                          name:
                            description: "Name of the issuer."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                        required:
                        - "name"
                        type: "object"
                      mode:
                        default: "Required"
                        description: "Which connections between members use TLS. Required:\
                          \ members use and accept only TLS. Prefer: members use TLS\
                          \ and also accept plaintext. Accept: members use plaintext\
                          \ and also accept TLS. Disabled: only plaintext. Default:\
                          \ Required. After a change the operator moves from mode\
                          \ to mode; each move restarts the members one by one."
                        enum:
                        - "Accept"
                        - "Disabled"
                        - "Prefer"
                        - "Required"
                        type: "string"
                      secretName:
                        description: "Secret in the same namespace with tls.crt, tls.key\
                          \ (PKCS #8) and ca.crt. The certificate must be valid for\
                          \ the members' host names, such as *.NAME-peers.NAMESPACE.svc.\
                          \ The members reload changed content without a restart.\
                          \ Default: the operator issues and renews a certificate\
                          \ for each member."
                        pattern: "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$"
                        type: "string"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "spec.tls.peer.secretName and issuerRef cannot be given\
                        \ together"
                      rule: "!has(self.secretName) || !has(self.issuerRef)"
                type: "object"
              update:
                default:
                  strategy: "Automatic"
                  leader: "TransferFirst"
                  minReadySeconds: 15
                  memberTimeout: "10m"
                description: "How members are restarted after a change. A change of\
                  \ these fields restarts nothing."
                properties:
                  approvedRevision:
                    description: "With strategy Manual: the revision whose restarts\
                      \ are approved, as shown in the condition UpToDate. Default:\
                      \ none."
                    maxLength: 64
                    type: "string"
                  leader:
                    default: "TransferFirst"
                    description: "How the leader is restarted. TransferFirst: it transfers\
                      \ leadership to an updated member and is restarted afterwards.\
                      \ RestartLast: it transfers leadership while it shuts down.\
                      \ Default: TransferFirst."
                    enum:
                    - "RestartLast"
                    - "TransferFirst"
                    type: "string"
                  maintenanceWindows:
                    description: "Times at which healthy members may be restarted.\
                      \ Default: any time. Broken members are restarted at any time."
                    items:
                      description: "A time at which healthy members may be restarted."
                      properties:
                        cron:
                          description: "Deprecated alias of schedule."
                          maxLength: 128
                          pattern: "^(@[a-z]+|[0-9A-Za-z*?,/-]+( +[0-9A-Za-z*?,/-]+){4})$"
                          type: "string"
                        duration:
                          default: "1h"
                          description: "How long the window stays open. Valid: a duration\
                            \ such as 90s, 10m or 1h30m; at most 24h. Default: 1h."
                          maxLength: 8
                          pattern: "^([1-9][0-9]{0,4}s|[1-9][0-9]{0,2}m|1[0-3][0-9]{2}m|([1-9]|1[0-9]|2[0-4])h|([1-9]|1[0-9]|2[0-3])h[1-5]?[0-9]m)$"
                          type: "string"
                        schedule:
                          description: "When the window opens, as in a crontab: minute,\
                            \ hour, day of the month, month and day of the week (0\
                            \ and 7 are Sunday). Valid: numbers, names such as MON\
                            \ or JAN, *, lists, ranges, steps, and shorthands such\
                            \ as @daily. Example: 0 2 * * SAT,SUN."
                          maxLength: 128
                          pattern: "^(@[a-z]+|[0-9A-Za-z*?,/-]+( +[0-9A-Za-z*?,/-]+){4})$"
                          type: "string"
                        timeZone:
                          description: "Time zone of schedule, such as Europe/Berlin.\
                            \ Default: UTC."
                          maxLength: 64
                          pattern: "^[A-Za-z0-9/_+-]+$"
                          type: "string"
                        tz:
                          description: "Deprecated alias of timeZone."
                          maxLength: 64
                          pattern: "^[A-Za-z0-9/_+-]+$"
                          type: "string"
                      type: "object"
                      x-kubernetes-validations:
                      - message: "each of spec.update.maintenanceWindows must have\
                          \ a schedule"
                        rule: "has(self.schedule) != has(self.cron)"
                    maxItems: 16
                    type: "array"
                  memberTimeout:
                    default: "10m"
                    description: "Time after which a restarted member that is not\
                      \ ready is reported as failed in the condition UpToDate. Only\
                      \ the report depends on it. Valid: a duration such as 90s, 10m\
                      \ or 1h30m. Default: 10m."
                    pattern: "^[1-9][0-9]{0,4}(s|m|h([1-5]?[0-9]m)?)$"
                    type: "string"
                  minReadySeconds:
                    default: 15
                    description: "Time in seconds for which all members must have\
                      \ been ready before the next one is restarted. Valid: 0 to 3600.\
                      \ Default: 15."
                    maximum: 3600.0
                    minimum: 0.0
                    type: "integer"
                  strategy:
                    default: "Automatic"
                    description: "Automatic: the operator restarts outdated members\
                      \ one by one. Manual: it waits until the restarts are approved\
                      \ through approvedRevision or the annotation ensemble.dev/approved;\
                      \ the condition UpToDate shows the revision. Default: Automatic."
                    enum:
                    - "Automatic"
                    - "Manual"
                    type: "string"
                type: "object"
              version:
                description: "Version of the server, used as the tag of its image.\
                  \ Default: the operator's own version; after an upgrade of the operator\
                  \ the members get it with their next restart. Cannot be combined\
                  \ with image.tag or image.digest. A change restarts the members\
                  \ one by one."
                pattern: "^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$"
                type: "string"
              znodes:
                description: "Settings for tenants, which get a znode through an EnsembleZnode.\
                  \ A change restarts nothing."
                properties:
                  allowedIdentities:
                    description: "Patterns for the spec.identities of other namespaces.\
                      \ In a name, $(NAMESPACE) stands for the namespace and one *\
                      \ for any text. Default: none, so they can use passwords only."
                    items:
                      description: "An identity that a client proves without a digest\
                        \ password."
                      properties:
                        name:
                          description: "The name exactly as in an ACL: a subject in\
                            \ the format of RFC 2253, such as CN=solr,O=search, or\
                            \ a SASL name."
                          maxLength: 256
                          minLength: 1
                          type: "string"
                        type:
                          description: "Certificate (ACL scheme x509) or SASL (ACL\
                            \ scheme sasl)."
                          enum:
                          - "Certificate"
                          - "SASL"
                          type: "string"
                      required:
                      - "name"
                      - "type"
                      type: "object"
                    maxItems: 64
                    type: "array"
                  defaultLimits:
                    description: "spec.limits of each EnsembleZnode that does not\
                      \ set them. Default: maxLimits."
                    properties:
                      bytesPerSecond:
                        description: "Size of requests and replies per second. Further\
                          \ requests are delayed. Valid: an integer with Ki, Mi, Gi,\
                          \ k, M or G. Default: no limit."
                        pattern: "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$"
                        type: "string"
                      connections:
                        description: "Number of connections. Further ones are served\
                          \ only slowly, until another one closes. Default: no limit."
                        minimum: 1.0
                        type: "integer"
                      requestsPerSecond:
                        description: "Requests per second. Further ones are delayed.\
                          \ Default: no limit."
                        minimum: 1.0
                        type: "integer"
                      watches:
                        description: "Number of watches. Further ones are set only\
                          \ slowly. Default: no limit."
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                  defaultQuota:
                    description: "Limits for each EnsembleZnode that does not set\
                      \ them. Default: maxQuota."
                    properties:
                      data:
                        description: "Size of the data of all znodes, plus their paths\
                          \ and ACLs beyond 1 KiB per znode. Valid: an integer with\
                          \ Ki, Mi, Gi, k, M or G. Default: no limit."
                        pattern: "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$"
                        type: "string"
                      znodes:
                        description: "Number of znodes. Default: no limit."
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                  extraPaths:
                    description: "Paths that other namespaces may use besides /NAMESPACE.\
                      \ Default: none."
                    items:
                      description: "A path that the EnsembleZnodes of one namespace\
                        \ may use."
                      properties:
                        namespace:
                          description: "Namespace of the EnsembleZnodes."
                          maxLength: 63
                          minLength: 1
                          type: "string"
                        path:
                          description: "Path such as /solr. Includes all paths below\
                            \ it."
                          maxLength: 200
                          pattern: "^(/[A-Za-z0-9_][A-Za-z0-9._:@-]*)+$"
                          type: "string"
                      required:
                      - "namespace"
                      - "path"
                      type: "object"
                    maxItems: 256
                    type: "array"
                  maxLimits:
                    description: "Highest spec.limits of each EnsembleZnode; larger\
                      \ ones are capped. Default: none."
                    properties:
                      bytesPerSecond:
                        description: "Size of requests and replies per second. Further\
                          \ requests are delayed. Valid: an integer with Ki, Mi, Gi,\
                          \ k, M or G. Default: no limit."
                        pattern: "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$"
                        type: "string"
                      connections:
                        description: "Number of connections. Further ones are served\
                          \ only slowly, until another one closes. Default: no limit."
                        minimum: 1.0
                        type: "integer"
                      requestsPerSecond:
                        description: "Requests per second. Further ones are delayed.\
                          \ Default: no limit."
                        minimum: 1.0
                        type: "integer"
                      watches:
                        description: "Number of watches. Further ones are set only\
                          \ slowly. Default: no limit."
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                  maxPerNamespace:
                    description: "Number of tenants that each other namespace may\
                      \ create. Retained data of a deleted EnsembleZnode counts. Default:\
                      \ no limit."
                    minimum: 1.0
                    type: "integer"
                  maxQuota:
                    description: "Highest limits of each EnsembleZnode; larger ones\
                      \ are capped. Default: none."
                    properties:
                      data:
                        description: "Size of the data of all znodes, plus their paths\
                          \ and ACLs beyond 1 KiB per znode. Valid: an integer with\
                          \ Ki, Mi, Gi, k, M or G. Default: no limit."
                        pattern: "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$"
                        type: "string"
                      znodes:
                        description: "Number of znodes. Default: no limit."
                        minimum: 1.0
                        type: "integer"
                    type: "object"
                  namespaceSelector:
                    description: "Namespaces whose EnsembleZnodes may use this ensemble,\
                      \ besides its own namespace. Default: no others."
                    properties:
                      matchExpressions:
                        description: "Conditions for labels."
                        items:
                          description: "Condition for a label."
                          properties:
                            key:
                              description: "Name of the label."
                              maxLength: 317
                              minLength: 1
                              type: "string"
                            operator:
                              description: "In, NotIn, Exists or DoesNotExist."
                              enum:
                              - "DoesNotExist"
                              - "Exists"
                              - "In"
                              - "NotIn"
                              type: "string"
                            values:
                              description: "Values for In and NotIn."
                              items:
                                type: "string"
                              maxItems: 64
                              type: "array"
                          required:
                          - "key"
                          - "operator"
                          type: "object"
                          x-kubernetes-validations:
                          - message: "operators In and NotIn need values, Exists and\
                              \ DoesNotExist have none"
                            rule: "(self.operator in ['In', 'NotIn']) == (has(self.values)\
                              \ && size(self.values) > 0)"
                        maxItems: 32
                        type: "array"
                      matchLabels:
                        additionalProperties:
                          type: "string"
                        description: "Labels that a namespace must have, such as kubernetes.io/metadata.name:\
                          \ shop."
                        type: "object"
                    type: "object"
                  revoked:
                    description: "Tenants that lose all access and keep their data,\
                      \ also if their EnsembleZnode was deleted. Default: none."
                    items:
                      description: "One tenant, or all tenants of a namespace."
                      properties:
                        name:
                          description: "Name of the EnsembleZnode. Default: all of\
                            \ the namespace."
                          maxLength: 253
                          minLength: 1
                          type: "string"
                        namespace:
                          description: "Namespace of the EnsembleZnode."
                          maxLength: 63
                          minLength: 1
                          type: "string"
                      required:
                      - "namespace"
                      type: "object"
                    maxItems: 256
                    type: "array"
                type: "object"
            type: "object"
            x-kubernetes-validations:
            - message: "set either spec.version, or spec.image.tag or spec.image.digest:\
                \ both select an image"
              rule: "!has(self.version) || !has(self.image) || (!has(self.image.tag)\
                \ && !has(self.image.digest))"
            - message: "spec.replicas must be odd (1, 3, 5, 7 or 9): an even number\
                \ of voters tolerates no more failures than one voter less; set spec.allowEvenReplicas\
                \ to allow it anyway"
              rule: "!has(self.replicas) || self.replicas % 2 == 1 || (has(self.allowEvenReplicas)\
                \ && self.allowEvenReplicas)"
            - message: "set either spec.resources or spec.podTemplate.spec.resources,\
                \ which are equivalent"
              rule: "!has(self.resources) || !has(self.podTemplate) || !has(self.podTemplate.spec)\
                \ || !has(self.podTemplate.spec.resources)"
            - message: "spec.firstMyid + spec.replicas - 1 may be at most 100"
              rule: "!has(self.firstMyid) || !has(self.replicas) || self.firstMyid\
                \ + self.replicas - 1 <= 100"
            - message: "spec.bootstrap cannot be changed: it applies only at creation;\
                \ create another Ensemble"
              rule: "has(self.bootstrap) == has(oldSelf.bootstrap) && (!has(self.bootstrap)\
                \ || self.bootstrap == oldSelf.bootstrap)"
            - message: "spec.bootstrap needs spec.storage.type Persistent: the initial\
                \ data is written to a PVC"
              rule: "!has(self.bootstrap) || !has(self.storage) || !has(self.storage.type)\
                \ || self.storage.type != 'Ephemeral'"
          status:
            default:
              observedGeneration: -1
            description: "Observed state of the ensemble, as of the operator's last\
              \ reconciliation."
            properties:
              bootstrapped:
                description: "When the ensemble first formed. After that it never\
                  \ forms a second time, even if all volumes are lost."
                format: "date-time"
                type: "string"
              certificates:
                description: "TLS certificates in use, as the members report them."
                items:
                  description: "A TLS certificate in use."
                  properties:
                    fingerprint:
                      description: "SHA-256 fingerprint in hexadecimal."
                      type: "string"
                    members:
                      description: "Pods that use the certificate."
                      items:
                        type: "string"
                      type: "array"
                    notAfter:
                      description: "When the certificate expires."
                      format: "date-time"
                      type: "string"
                    use:
                      description: "Purpose of the certificate: members (connections\
                        \ between members) or clients."
                      type: "string"
                  type: "object"
                type: "array"
              conditions:
                description: "Conditions, by type."
                items:
                  description: "A condition."
                  properties:
                    lastTransitionTime:
                      description: "When the status last changed."
                      format: "date-time"
                      type: "string"
                    message:
                      description: "Human-readable explanation."
                      type: "string"
                    observedGeneration:
                      description: "Generation of the spec that the condition refers\
                        \ to."
                      type: "integer"
                    reason:
                      description: "Machine-readable reason for the status."
                      type: "string"
                    status:
                      description: "True, False or Unknown."
                      enum:
                      - "False"
                      - "True"
                      - "Unknown"
                      type: "string"
                    type:
                      description: "Type of the condition."
                      type: "string"
                  required:
                  - "lastTransitionTime"
                  - "message"
                  - "reason"
                  - "status"
                  - "type"
                  type: "object"
                type: "array"
                x-kubernetes-list-map-keys:
                - "type"
                x-kubernetes-list-type: "map"
              endpoints:
                description: "Addresses for clients."
                properties:
                  client:
                    description: "Host and port for clients in the cluster."
                    type: "string"
                  external:
                    description: "Connect string for clients outside the cluster:\
                      \ the load balancers, or nodes that run members. Missing while\
                      \ it is not known, and without spec.listeners.external."
                    type: "string"
                  members:
                    description: "Host and client port of each member."
                    items:
                      type: "string"
                    type: "array"
                type: "object"
              ensembleId:
                description: "Identity of the ensemble's data, as recorded on every\
                  \ volume. It stays the same if a new Ensemble takes over retained\
                  \ volumes."
                type: "string"
              lastBackup:
                description: "Newest complete backup of all schedules of this ensemble.\
                  \ Missing if there is none."
                properties:
                  name:
                    description: "Name of the EnsembleBackup."
                    type: "string"
                  time:
                    description: "Point in time that the backup contains."
                    format: "date-time"
                    type: "string"
                  verified:
                    description: "Whether a trial restore of the backup succeeded."
                    type: "boolean"
                type: "object"
              leader:
                description: "The leader. Missing while none is known."
                properties:
                  epoch:
                    description: "Epoch of its leadership."
                    type: "integer"
                  member:
                    description: "Name of its pod."
                    type: "string"
                  myid:
                    description: "myid of the leader."
                    type: "integer"
                  since:
                    description: "When the operator first saw this member as the leader."
                    format: "date-time"
                    type: "string"
                type: "object"
              members:
                description: "The members, sorted by myid."
                items:
                  description: "A member of the ensemble."
                  properties:
                    configHash:
                      description: "Hash of the configuration that is in effect."
                      type: "string"
                    incarnation:
                      description: "Random id of the data on its volume. Another id\
                        \ means that the volume was lost or replaced."
                      type: "string"
                    lag:
                      description: "Number of transactions that it is behind the leader:\
                        \ <1000, <100k or 100k or more. Missing if unknown."
                      type: "string"
                    myid:
                      description: "myid of the member."
                      type: "integer"
                    name:
                      description: "Name of its pod."
                      type: "string"
                    node:
                      description: "Node that its pod runs on."
                      type: "string"
                    ready:
                      description: "Whether its pod is ready."
                      type: "boolean"
                    reasons:
                      description: "Why it is not safe to stop, or what is wrong with\
                        \ it."
                      items:
                        type: "string"
                      type: "array"
                    restarts:
                      description: "Number of restarts of its container in the current\
                        \ pod."
                      type: "integer"
                    role:
                      description: "Role that the member reports: leader, follower,\
                        \ observer, learner (follows without a vote yet) or looking\
                        \ (for a leader); unknown if it does not respond."
                      type: "string"
                    roundTripToLeader:
                      description: "Round-trip time to the leader, such as <5ms."
                      type: "string"
                    safeToStop:
                      description: "Whether it can stop without loss of the quorum,\
                        \ as the leader reports it. Missing if unknown."
                      type: "boolean"
                    synced:
                      description: "Whether it is in sync with the leader. Missing\
                        \ if unknown."
                      type: "boolean"
                    upToDate:
                      description: "Whether its pod matches the spec."
                      type: "boolean"
                    version:
                      description: "Version of the server that it runs."
                      type: "string"
                  required:
                  - "myid"
                  type: "object"
                type: "array"
                x-kubernetes-list-map-keys:
                - "myid"
                x-kubernetes-list-type: "map"
              metrics:
                description: "Metrics of the members, rounded to two digits and updated\
                  \ at most once a minute."
                properties:
                  at:
                    description: "When the metrics were read."
                    format: "date-time"
                    type: "string"
                  connections:
                    description: "Number of client connections to all members."
                    type: "integer"
                  p99Millis:
                    description: "99th percentile of the latency of client requests\
                      \ in milliseconds, of the slowest member."
                    type: "integer"
                  sessions:
                    description: "Number of sessions."
                    type: "integer"
                  writesPerSecond:
                    description: "Number of writes per second."
                    type: "integer"
                  znodes:
                    description: "Number of znodes."
                    type: "integer"
                type: "object"
              observedGeneration:
                description: "Generation of the spec that this status describes."
                type: "integer"
              operation:
                description: "What the operator is doing. Missing if there is nothing\
                  \ to do."
                properties:
                  member:
                    description: "Pod that the step concerns."
                    type: "string"
                  startedAt:
                    description: "When the operation started."
                    format: "date-time"
                    type: "string"
                  step:
                    description: "Current step of the operation."
                    type: "string"
                  type:
                    description: "Create, RollingRestart, Reload, ScaleUp, ScaleDown,\
                      \ GrowVolumes, ReplaceVolumes, MoveLeader, Hibernate or Recover."
                    type: "string"
                  waitingFor:
                    description: "What must become true before the next step, the\
                      \ most important condition first."
                    items:
                      type: "string"
                    type: "array"
                type: "object"
              phase:
                description: "Human-readable summary: Pending, Forming, Running, Restarting,\
                  \ Reloading, Scaling, Degraded, QuorumLost, Hibernated, Paused or\
                  \ Invalid. Programs should read the conditions instead."
                type: "string"
              quorum:
                description: "The quorum as the leader reports it. Missing while no\
                  \ leader is known."
                properties:
                  canLose:
                    description: "Number of synced voters that may fail now without\
                      \ loss of the quorum."
                    type: "integer"
                  configured:
                    description: "Number of voters in the committed configuration."
                    type: "integer"
                  needed:
                    description: "Number of voters that are needed to commit a write."
                    type: "integer"
                  synced:
                    description: "Number of voters that are in sync with the leader,\
                      \ the leader included."
                    type: "integer"
                type: "object"
              ready:
                description: "Ready members and desired members, observers included,\
                  \ such as 3/3."
                type: "string"
              readyReplicas:
                description: "Number of ready pods, without observers."
                type: "integer"
              replicas:
                description: "Number of pods, without observers."
                type: "integer"
              selector:
                description: "Label selector of the pods, without observers."
                type: "string"
              version:
                description: "Versions of the server."
                properties:
                  current:
                    description: "Version that the members run; several versions are\
                      \ separated by commas."
                    type: "string"
                  image:
                    description: "Image that the members should run."
                    type: "string"
                  target:
                    description: "Deprecated alias of image."
                    type: "string"
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "metadata.name becomes part of pod and DNS names: at most 45 characters,\
            \ lower-case letters, digits and '-', a letter first"
          rule: "self.metadata.name.size() <= 45 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: ".status.selector"
        specReplicasPath: ".spec.replicas"
        statusReplicasPath: ".status.replicas"
      status: {}
