# Generated from operator/api by CrdMain.
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "ensemblebackupschedules.ensemble.dev"
spec:
  group: "ensemble.dev"
  names:
    kind: "EnsembleBackupSchedule"
    categories:
    - "ensemble-dev"
    plural: "ensemblebackupschedules"
    shortNames:
    - "ensbaksched"
    singular: "ensemblebackupschedule"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.ensemble"
      name: "ENSEMBLE"
      type: "string"
    - jsonPath: ".status.schedule"
      name: "CRON"
      type: "string"
    - jsonPath: ".status.phase"
      name: "PHASE"
      type: "string"
    - jsonPath: ".status.lastCompleteTime"
      name: "COMPLETE"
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
        description: "Takes backups of an Ensemble at scheduled times, each as an\
          \ EnsembleBackup. Deleting the schedule deletes these resources and keeps\
          \ the backup files."
        properties:
          spec:
            description: "The Ensemble to back up, the times, the destination, and\
              \ how many backups to keep."
            properties:
              cron:
                description: "Deprecated alias of schedule."
                maxLength: 100
                minLength: 6
                type: "string"
              destination:
                description: "Where backups are stored: in a directory named after\
                  \ the schedule, inside this destination. Exactly one of claim and\
                  \ s3 must be set."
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
                description: "Which backups of the schedule are kept. Default: all."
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
              schedule:
                description: "When to take a backup, as in a crontab: minute, hour,\
                  \ day of the month, month and day of the week. Examples: 0 2 * *\
                  \ MON-FRI, @daily. A backup that was missed because the operator\
                  \ did not run is taken later, within a day."
                maxLength: 100
                minLength: 6
                type: "string"
              suspend:
                default: false
                description: "Whether to stop taking backups. A backup that has already\
                  \ started is completed. Default: false."
                type: "boolean"
              timeZone:
                description: "Time zone of schedule, such as Europe/Berlin. Default:\
                  \ UTC."
                maxLength: 64
                minLength: 1
                type: "string"
              tz:
                description: "Deprecated alias of timeZone."
                maxLength: 64
                minLength: 1
                type: "string"
            required:
            - "destination"
            type: "object"
            x-kubernetes-validations:
            - message: "spec.schedule is required: when to take a backup, such as\
                \ 0 2 * * *"
              rule: "has(self.schedule) != has(self.cron)"
            - message: "spec.ensembleRef is required: the Ensemble in the same namespace,\
                \ such as {name: orders}"
              rule: "has(self.ensembleRef) ? (!has(self.ensemble) || self.ensemble\
                \ == self.ensembleRef.name) : has(self.ensemble)"
          status:
            default:
              observedGeneration: -1
            description: "Last and next backups of the schedule."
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
              ensemble:
                description: "Name of the Ensemble."
                type: "string"
              lastBackup:
                description: "Name of the latest EnsembleBackup."
                type: "string"
              lastComplete:
                description: "Name of the latest EnsembleBackup that is complete."
                type: "string"
              lastCompleteTime:
                description: "Point in time that the latest complete backup contains."
                format: "date-time"
                type: "string"
              lastScheduled:
                description: "Scheduled time of the latest backup."
                format: "date-time"
                type: "string"
              message:
                description: "Human-readable explanation of the phase."
                type: "string"
              observedGeneration:
                description: "Generation of the spec that this status describes."
                type: "integer"
              phase:
                description: "Active, Suspended, Invalid (the message shows what is\
                  \ wrong) or Failing (the latest backup failed)."
                type: "string"
              schedule:
                description: "The cron expression in effect and its time zone, such\
                  \ as 0 2 * * * UTC."
                type: "string"
            type: "object"
        required:
        - "spec"
        type: "object"
        x-kubernetes-validations:
        - message: "metadata.name may have at most 39 characters: it becomes part\
            \ of the name of a Job"
          rule: "self.metadata.name.size() <= 39"
    served: true
    storage: true
    subresources:
      status: {}
