# Generated from operator/api by CrdMain.
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "ensemblemigrations.ensemble.dev"
spec:
  group: "ensemble.dev"
  names:
    kind: "EnsembleMigration"
    categories:
    - "ensemble-dev"
    plural: "ensemblemigrations"
    shortNames:
    - "ensmig"
    singular: "ensemblemigration"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.ensemble"
      name: "ENSEMBLE"
      type: "string"
    - jsonPath: ".status.phase"
      name: "PHASE"
      type: "string"
    - jsonPath: ".status.lag"
      name: "LAG"
      type: "string"
    - jsonPath: ".status.digest"
      name: "DIGEST"
      type: "string"
    - jsonPath: ".status.plan"
      name: "PLAN"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "AGE"
      type: "date"
    - jsonPath: ".status.message"
      name: "MESSAGE"
      priority: 1
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "Mirrors a running ZooKeeper ensemble into a new Ensemble, which\
          \ replaces it once the operator's plan is approved. Deleting the resource\
          \ before the cutover stops the mirror."
        properties:
          spec:
            description: "The Ensemble, the ZooKeeper servers, and the approval of\
              \ the operator's plan."
            properties:
              approvedPlan:
                description: "Approves a plan. Valid: the value of status.plan, after\
                  \ reading status.message. Until then nothing changes for ZooKeeper.\
                  \ Default: nothing is approved."
                pattern: "^([0-9a-f]{12})?$"
                type: "string"
              ensembleRef:
                description: "The Ensemble, in the same namespace. It must have been\
                  \ created with bootstrap.fromMigration. Cannot be changed."
                properties:
                  name:
                    description: "Name of the Ensemble."
                    maxLength: 45
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: "string"
                required:
                - "name"
                type: "object"
              from:
                description: "The ZooKeeper servers. Cannot be changed."
                properties:
                  sasl:
                    description: "Login for ZooKeeper servers that use SASL among\
                      \ each other (quorum.auth.enableSasl=true). Default: none."
                    properties:
                      secretName:
                        description: "Secret in the same namespace, mounted at /etc/zookeeper-sasl/SECRET.\
                          \ Its key jaas.conf is a JAAS file with the section QuorumLearner.\
                          \ For Kerberos it also has the keytab, and krb5.conf unless\
                          \ the Ensemble has spec.auth.kerberos."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                      servicePrincipal:
                        description: "ZooKeeper's quorum.auth.kerberos.servicePrincipal,\
                          \ such as zkquorum/_HOST, where _HOST is a server's host\
                          \ as this resource names it. Required for Kerberos."
                        maxLength: 512
                        pattern: "^[-._A-Za-z0-9]+/[-._A-Za-z0-9]+(@[-._A-Za-z0-9]+)?$"
                        type: "string"
                    required:
                    - "secretName"
                    type: "object"
                  servers:
                    description: "All its servers, as HOST:QUORUMPORT:CLIENTPORT,\
                      \ such as zk-0.zk-headless:2888:2181."
                    items:
                      maxLength: 270
                      type: "string"
                    maxItems: 32
                    minItems: 2
                    type: "array"
                    x-kubernetes-validations:
                    - message: "each of spec.from.servers must be HOST:QUORUMPORT:CLIENTPORT,\
                        \ such as zk-0.zk-headless:2888:2181"
                      rule: "self.all(s, s.matches('^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|[[][0-9A-Fa-f:.]+[]]):[0-9]{1,5}:[0-9]{1,5}$'))"
                  statefulSet:
                    description: "Name of the StatefulSet that runs all its servers,\
                      \ in the same namespace, with the ports 2888 for servers and\
                      \ 2181 for clients."
                    maxLength: 253
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                    type: "string"
                  tls:
                    description: "Key and certificates for ZooKeeper servers that\
                      \ use TLS among each other (sslQuorum=true). Default: plaintext."
                    properties:
                      hostnameVerification:
                        default: true
                        description: "Whether the certificate of each ZooKeeper server\
                          \ must name its host. Default: true."
                        type: "boolean"
                      keyStore:
                        default: "tls.crt"
                        description: "File with the private key and its certificate.\
                          \ The key of a PEM file NAME.crt may be in NAME.key. Default:\
                          \ tls.crt."
                        maxLength: 253
                        pattern: "^[-._A-Za-z0-9]+[.](crt|pem|jks|p12|pfx)$"
                        type: "string"
                      keyStorePassword:
                        description: "Password of keyStore. Default: none."
                        properties:
                          key:
                            description: "Key in the Secret, such as keystore-password."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[-._A-Za-z0-9]+$"
                            type: "string"
                          secretName:
                            description: "Secret in the same namespace. Default: the\
                              \ one with the files."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                        required:
                        - "key"
                        type: "object"
                      secretName:
                        description: "Secret in the same namespace with the files.\
                          \ ZooKeeper must accept the certificate: it must be signed\
                          \ by a CA that the servers trust, and be valid for the first\
                          \ pod of the Ensemble."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                      trustStore:
                        default: "ca.crt"
                        description: "File with the CAs of ZooKeeper's certificates.\
                          \ Default: ca.crt."
                        maxLength: 253
                        pattern: "^[-._A-Za-z0-9]+[.](crt|pem|jks|p12|pfx)$"
                        type: "string"
                      trustStorePassword:
                        description: "Password of trustStore. Default: that of keyStore."
                        properties:
                          key:
                            description: "Key in the Secret, such as keystore-password."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[-._A-Za-z0-9]+$"
                            type: "string"
                          secretName:
                            description: "Secret in the same namespace. Default: the\
                              \ one with the files."
                            maxLength: 253
                            minLength: 1
                            pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                            type: "string"
                        required:
                        - "key"
                        type: "object"
                    required:
                    - "secretName"
                    type: "object"
                type: "object"
                x-kubernetes-validations:
                - message: "spec.from must have either servers or statefulSet"
                  rule: "has(self.servers) != has(self.statefulSet)"
            required:
            - "ensembleRef"
            - "from"
            type: "object"
            x-kubernetes-validations:
            - message: "spec.ensembleRef and spec.from cannot be changed: delete this\
                \ EnsembleMigration and create another one"
              rule: "self.ensembleRef == oldSelf.ensembleRef && self.from == oldSelf.from"
          status:
            default:
              observedGeneration: -1
            description: "Plan and progress of the migration."
            properties:
              conditions:
                description: "Conditions, by type: Ready and Stalled."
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
              digest:
                description: "Whether all znodes are equal to ZooKeeper's, by its\
                  \ own digest: equal, different or unknown. ZooKeeper before 3.6\
                  \ has none."
                type: "string"
              ensemble:
                description: "Name of the Ensemble."
                type: "string"
              lag:
                description: "Number of transactions that the Ensemble is behind ZooKeeper:\
                  \ <1000, <100k or 100k or more. Missing if unknown."
                type: "string"
              leader:
                description: "The ZooKeeper leader."
                type: "string"
              message:
                description: "What the plan changes and what to do before, or what\
                  \ the migration is waiting for."
                type: "string"
              observedGeneration:
                description: "Generation of the spec that this status describes."
                type: "integer"
              phase:
                description: "Pending, Copying, Mirroring (the plan needs approval),\
                  \ Cutting (approved; the cutover is in progress or waiting), Moved,\
                  \ or Failed."
                type: "string"
              plan:
                description: "Id of the plan. Set spec.approvedPlan to it to approve\
                  \ the plan."
                type: "string"
              servers:
                description: "The ZooKeeper servers that the Ensemble mirrors."
                items:
                  type: "string"
                type: "array"
            type: "object"
        required:
        - "spec"
        type: "object"
    served: true
    storage: true
    subresources:
      status: {}
