# Generated from operator/api by CrdMain.
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "ensembleznodes.ensemble.dev"
spec:
  group: "ensemble.dev"
  names:
    kind: "EnsembleZnode"
    categories:
    - "ensemble-dev"
    plural: "ensembleznodes"
    shortNames:
    - "ensznode"
    singular: "ensembleznode"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.ensembleRef.name"
      name: "ENSEMBLE"
      type: "string"
    - jsonPath: ".status.path"
      name: "PATH"
      type: "string"
    - jsonPath: ".status.secretName"
      name: "SECRET"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "READY"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "AGE"
      type: "date"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      name: "MESSAGE"
      priority: 1
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        description: "A znode of an Ensemble for one application, with a password\
          \ in a Secret, ACLs and a quota."
        properties:
          spec:
            description: "The Ensemble, the path of the znode, its quota, and what\
              \ happens to the data on deletion."
            properties:
              ensembleRef:
                description: "The Ensemble that holds the znode. Cannot be changed."
                properties:
                  name:
                    description: "Name of the Ensemble."
                    maxLength: 45
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: "string"
                  namespace:
                    description: "Namespace of the Ensemble. Another namespace must\
                      \ be admitted by spec.znodes.namespaceSelector of the Ensemble.\
                      \ Default: the namespace of this resource."
                    maxLength: 63
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: "string"
                required:
                - "name"
                type: "object"
              identities:
                description: "Client certificates or SASL names that identify the\
                  \ application. With an Ensemble in another namespace, each must\
                  \ match its spec.znodes.allowedIdentities. Default: none."
                items:
                  description: "An identity that a client proves without a digest\
                    \ password."
                  properties:
                    name:
                      description: "The name exactly as in an ACL: a subject in the\
                        \ format of RFC 2253, such as CN=solr,O=search, or a SASL\
                        \ name."
                      maxLength: 256
                      minLength: 1
                      type: "string"
                    type:
                      description: "Certificate (ACL scheme x509) or SASL (ACL scheme\
                        \ sasl)."
                      enum:
                      - "Certificate"
                      - "SASL"
                      type: "string"
                  required:
                  - "name"
                  - "type"
                  type: "object"
                maxItems: 4
                type: "array"
              limits:
                description: "Limits on each member that slow the application down\
                  \ instead of failing its requests. The default and the maximum are\
                  \ in spec.znodes of the Ensemble."
                properties:
                  bytesPerSecond:
                    description: "Size of requests and replies per second. Further\
                      \ requests are delayed. Valid: an integer with Ki, Mi, Gi, k,\
                      \ M or G. Default: no limit."
                    pattern: "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$"
                    type: "string"
                  connections:
                    description: "Number of connections. Further ones are served only\
                      \ slowly, until another one closes. Default: no limit."
                    minimum: 1.0
                    type: "integer"
                  requestsPerSecond:
                    description: "Requests per second. Further ones are delayed. Default:\
                      \ no limit."
                    minimum: 1.0
                    type: "integer"
                  watches:
                    description: "Number of watches. Further ones are set only slowly.\
                      \ Default: no limit."
                    minimum: 1.0
                    type: "integer"
                type: "object"
              overlap:
                default: "24h"
                description: "How long the previous password stays valid after a new\
                  \ one is in the Secret. Valid: a duration such as 90s, 10m or 1h30m.\
                  \ Default: 24h."
                pattern: "^(0s|[1-9][0-9]{0,4}(s|m|h([1-5]?[0-9]m)?))$"
                type: "string"
              password:
                description: "Whether the application gets a digest password. Default:\
                  \ true without spec.identities, false with them."
                type: "boolean"
              path:
                description: "Path of the znode. It must not exist yet, and not be\
                  \ part of another EnsembleZnode. Names may contain letters, digits\
                  \ and . _ : @ -. Default: /NAMESPACE/NAME of this resource. With\
                  \ an Ensemble in another namespace it must be below /NAMESPACE or\
                  \ in its spec.znodes.extraPaths. Cannot be changed."
                maxLength: 200
                pattern: "^(/[A-Za-z0-9_][A-Za-z0-9._:@-]*)+$"
                type: "string"
                x-kubernetes-validations:
                - message: "spec.path must not be below /zookeeper, which is reserved"
                  rule: "self != '/zookeeper' && !self.startsWith('/zookeeper/')"
              quota:
                description: "Hard limits. A write that would exceed one fails with\
                  \ QuotaExceeded. The default and the maximum are in spec.znodes\
                  \ of the Ensemble."
                properties:
                  data:
                    description: "Size of the data of all znodes, plus their paths\
                      \ and ACLs beyond 1 KiB per znode. Valid: an integer with Ki,\
                      \ Mi, Gi, k, M or G. Default: no limit."
                    pattern: "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$"
                    type: "string"
                  znodes:
                    description: "Number of znodes. Default: no limit."
                    minimum: 1.0
                    type: "integer"
                type: "object"
              reclaimPolicy:
                default: "Retain"
                description: "What happens to the data when this resource is deleted:\
                  \ Retain or Delete. Default: Retain. An EnsembleZnode of the same\
                  \ namespace and name gets retained data back."
                enum:
                - "Delete"
                - "Retain"
                type: "string"
              rotatedAt:
                description: "Changing this value rotates the password, and so does\
                  \ deleting the Secret. Valid: a time in UTC such as 2026-01-01T00:00:00Z;\
                  \ it does not have to be the current time."
                pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\\
                  .[0-9]+)?Z$"
                type: "string"
              secretName:
                description: "Name of the Secret that the operator creates for the\
                  \ application, in the same namespace. Default: NAME-znode. Cannot\
                  \ be changed."
                pattern: "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$"
                type: "string"
            required:
            - "ensembleRef"
            type: "object"
            x-kubernetes-validations:
            - message: "spec.ensembleRef cannot be changed: the data would stay where\
                \ it is; create another EnsembleZnode"
              rule: "self.ensembleRef == oldSelf.ensembleRef"
            - message: "spec.path cannot be changed: the data would stay where it\
                \ is; create another EnsembleZnode"
              rule: "has(self.path) == has(oldSelf.path) && (!has(self.path) || self.path\
                \ == oldSelf.path)"
            - message: "spec.secretName cannot be changed: create another EnsembleZnode"
              rule: "has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName)\
                \ || self.secretName == oldSelf.secretName)"
            - message: "spec.password can be false only with spec.identities"
              rule: "!has(self.password) || self.password || (has(self.identities)\
                \ && size(self.identities) > 0)"
          status:
            default:
              observedGeneration: -1
            description: "Where the application finds its znode."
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
              observedGeneration:
                description: "Generation of the spec that this status describes."
                type: "integer"
              path:
                description: "Path of the znode."
                type: "string"
              secretName:
                description: "Secret with connect string, user and password. Missing\
                  \ until it exists."
                type: "string"
            type: "object"
        required:
        - "spec"
        type: "object"
    served: true
    storage: true
    subresources:
      status: {}
