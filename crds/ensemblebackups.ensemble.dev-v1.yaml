# Generated from operator/api by CrdMain.
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "ensemblebackups.ensemble.dev"
spec:
  group: "ensemble.dev"
  names:
    kind: "EnsembleBackup"
    categories:
    - "ensemble-dev"
    plural: "ensemblebackups"
    shortNames:
    - "ensbak"
    singular: "ensemblebackup"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.ensemble"
      name: "ENSEMBLE"
      type: "string"
    - jsonPath: ".status.phase"
      name: "PHASE"
      type: "string"
    - jsonPath: ".status.time"
      name: "TAKEN"
      type: "string"
    - jsonPath: ".status.zxid"
      name: "ZXID"
      type: "string"
    - jsonPath: ".status.file"
      name: "FILE"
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
        description: "One backup of an Ensemble, taken once when this resource is\
          \ created. Deleting the resource keeps the backup file."
        properties:
          spec:
            description: "The Ensemble to back up, and the destination. Immutable."
            properties:
              destination:
                description: "Where the backup goes. Exactly one of claim and s3 must\
                  \ be set."
                properties:
                  claim:
                    description: "PVC in the same namespace."
                    properties:
                      name:
                        description: "Name of the PersistentVolumeClaim. It must exist."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                      path:
                        description: "Directory in the volume. It is created if it\
                          \ does not exist. Default: the root of the volume."
                        maxLength: 200
                        pattern: "^([A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*)?$"
                        type: "string"
                    required:
                    - "name"
                    type: "object"
                  s3:
                    description: "Bucket of an S3-compatible object store."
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
                          \ in their path (true) or in the host name (false). Default:\
                          \ true with an endpoint, false without one."
                        type: "boolean"
                      prefix:
                        description: "Directory in the bucket, which is put in front\
                          \ of the keys. Default: none."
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
                        description: "Secret in the same namespace with the keys AWS_ACCESS_KEY_ID\
                          \ and AWS_SECRET_ACCESS_KEY. Optional keys: AWS_SESSION_TOKEN,\
                          \ and ca.crt with the CA of the object store's certificate.\
                          \ The credentials need permission to list the bucket and\
                          \ to read, write and delete its objects. Default: none;\
                          \ the Job uses the role that Amazon EKS gives to its service\
                          \ account."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: "string"
                    required:
                    - "bucket"
                    type: "object"
                type: "object"
                x-kubernetes-validations:
                - message: "spec.destination must have either claim or s3"
                  rule: "has(self.claim) != has(self.s3)"
              ensemble:
                description: "Deprecated form of ensembleRef: just the name."
                maxLength: 45
                minLength: 1
                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                type: "string"
              ensembleRef:
                description: "The Ensemble, in the same namespace."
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
              retention:
                description: "Which older backups of the same ensemble in the same\
                  \ directory are kept. The others are deleted once this backup is\
                  \ verified. Default: all are kept."
                properties:
                  count:
                    description: "Number of backups to keep, the newest ones. Valid:\
                      \ 1 to 1000. Default: no limit."
                    maximum: 1000.0
                    minimum: 1.0
                    type: "integer"
                  days:
                    description: "Number of days for which backups are kept. Valid:\
                      \ 1 to 3650. Default: no limit."
                    maximum: 3650.0
                    minimum: 1.0
                    type: "integer"
                type: "object"
            required:
            - "destination"
            type: "object"
            x-kubernetes-validations:
            - message: "the spec of an EnsembleBackup cannot be changed: create another\
                \ one"
              rule: "self == oldSelf"
            - message: "spec.ensembleRef is required: the Ensemble in the same namespace,\
                \ such as {name: orders}"
              rule: "has(self.ensembleRef) ? (!has(self.ensemble) || self.ensemble\
                \ == self.ensembleRef.name) : has(self.ensemble)"
          status:
            default:
              observedGeneration: -1
            description: "Progress and result of the backup."
            properties:
              bytes:
                description: "Size of the file in bytes."
                type: "integer"
              completedAt:
                description: "When the backup completed or failed."
                format: "date-time"
                type: "string"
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
              ensemble:
                description: "Name of the Ensemble."
                type: "string"
              ensembleId:
                description: "Identity of the ensemble whose data the backup contains,\
                  \ as in status.ensembleId of the Ensemble."
                type: "string"
              file:
                description: "Path of the file in the volume, or its key in the bucket.\
                  \ Use it as fromBackup.file to restore the backup."
                type: "string"
              message:
                description: "Human-readable reason for the phase."
                type: "string"
              observedGeneration:
                description: "Generation of the spec that this status describes."
                type: "integer"
              phase:
                description: "Pending, Running, Complete or Failed."
                type: "string"
              reason:
                description: "Machine-readable reason for the phase."
                type: "string"
              startedAt:
                description: "When the Job of the backup was created."
                format: "date-time"
                type: "string"
              time:
                description: "Point in time that the backup contains, by the clock\
                  \ of the member that it was taken from."
                format: "date-time"
                type: "string"
              verified:
                description: "Whether a trial restore gave the same data as the member\
                  \ had."
                type: "boolean"
              znodes:
                description: "Number of znodes in the backup."
                type: "integer"
              zxid:
                description: "zxid of the last transaction in the backup."
                type: "string"
            type: "object"
        required:
        - "spec"
        type: "object"
        x-kubernetes-validations:
        - message: "metadata.name may have at most 52 characters: it becomes the name\
            \ of a Job"
          rule: "self.metadata.name.size() <= 52"
    served: true
    storage: true
    subresources:
      status: {}
