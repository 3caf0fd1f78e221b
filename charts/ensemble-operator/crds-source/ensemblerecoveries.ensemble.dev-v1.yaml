# Generated from operator/api by CrdMain.
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "ensemblerecoveries.ensemble.dev"
spec:
  group: "ensemble.dev"
  names:
    kind: "EnsembleRecovery"
    categories:
    - "ensemble-dev"
    plural: "ensemblerecoveries"
    shortNames:
    - "ensrec"
    singular: "ensemblerecovery"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.ensemble"
      name: "ENSEMBLE"
      type: "string"
    - jsonPath: ".status.phase"
      name: "PHASE"
      type: "string"
    - jsonPath: ".status.survivor.member"
      name: "SURVIVOR"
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
        description: "Recovers an Ensemble from permanent quorum loss, using one member's\
          \ data, or restores a backup in place. The operator's plan needs manual\
          \ approval."
        properties:
          spec:
            description: "The Ensemble to recover, and the approval of the operator's\
              \ plan."
            properties:
              approvedPlan:
                description: "Approves a plan. Valid: the value of status.plan, after\
                  \ reading status.message. The operator only acts while its plan\
                  \ is still the approved one. Default: nothing is approved."
                pattern: "^([0-9a-f]{12})?$"
                type: "string"
              ensemble:
                description: "Deprecated form of ensembleRef: just the name."
                maxLength: 45
                minLength: 1
                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                type: "string"
              ensembleRef:
                description: "The Ensemble, in the same namespace. Cannot be changed."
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
              fromBackup:
                description: "Backup that replaces the data of all members. Default:\
                  \ the ensemble continues with the newest data that a member holds.\
                  \ Can only be set when the EnsembleRecovery is created."
                properties:
                  claim:
                    description: "Name of the PersistentVolumeClaim that contains\
                      \ the backup, in the same namespace."
                    maxLength: 253
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                    type: "string"
                  file:
                    description: "Path of the backup in the volume, or its key in\
                      \ the bucket, as in status.file of the EnsembleBackup."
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
                required:
                - "file"
                type: "object"
                x-kubernetes-validations:
                - message: "fromBackup must have either claim or s3"
                  rule: "has(self.claim) != has(self.s3)"
                - message: "fromBackup.s3 has no prefix: file is the whole key, as\
                    \ status.file of the EnsembleBackup is"
                  rule: "!has(self.s3) || !has(self.s3.prefix)"
            type: "object"
            x-kubernetes-validations:
            - message: "spec.fromBackup cannot be added, changed or removed: create\
                \ another EnsembleRecovery"
              rule: "has(self.fromBackup) == has(oldSelf.fromBackup) && (!has(self.fromBackup)\
                \ || self.fromBackup == oldSelf.fromBackup)"
            - message: "spec.ensembleRef is required: the Ensemble in the same namespace,\
                \ such as {name: orders}"
              rule: "has(self.ensembleRef) ? (!has(self.ensemble) || self.ensemble\
                \ == self.ensembleRef.name) : has(self.ensemble)"
            - message: "spec.ensembleRef cannot be changed: create another EnsembleRecovery\
                \ for another Ensemble"
              rule: "(has(self.ensembleRef) ? self.ensembleRef.name : self.ensemble)\
                \ == (has(oldSelf.ensembleRef) ? oldSelf.ensembleRef.name : oldSelf.ensemble)"
          status:
            default:
              observedGeneration: -1
            description: "Plan and progress of the recovery."
            properties:
              afterEpoch:
                description: "With a backup: the restored data gets a higher epoch\
                  \ than this one, because clients may have seen all epochs up to\
                  \ it."
                type: "integer"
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
              decision:
                description: "The approved decision, in the form in which the members\
                  \ read it."
                type: "string"
              ensemble:
                description: "Name of the Ensemble."
                type: "string"
              members:
                description: "What is known about the data of each member, one line\
                  \ for each."
                items:
                  type: "string"
                type: "array"
              message:
                description: "Consequences of the plan, or what the recovery is waiting\
                  \ for."
                type: "string"
              observedGeneration:
                description: "Generation of the spec that this status describes."
                type: "integer"
              phase:
                description: "NotPossible, Planned (the plan needs approval), Recovering\
                  \ or Recovered."
                type: "string"
              plan:
                description: "Id of the plan. Set spec.approvedPlan to it to approve\
                  \ the plan. It changes when the facts change that the plan is based\
                  \ on."
                type: "string"
              survivor:
                description: "Member whose data the ensemble continues with. Missing\
                  \ if a backup is restored."
                properties:
                  epoch:
                    description: "Epoch of its data."
                    type: "integer"
                  member:
                    description: "Name of its pod."
                    type: "string"
                  myid:
                    description: "myid of the member."
                    type: "integer"
                  zxid:
                    description: "zxid at the end of its transaction log."
                    type: "string"
                type: "object"
            type: "object"
        required:
        - "spec"
        type: "object"
    served: true
    storage: true
    subresources:
      status: {}
