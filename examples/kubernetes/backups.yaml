# Nightly backups of the Ensemble orders to an S3 bucket. Create the credentials first:
#
#   kubectl create secret generic backup-key --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
apiVersion: ensemble.dev/v1alpha1
kind: EnsembleBackupSchedule
metadata:
  name: nightly
spec:
  ensembleRef: {name: orders}
  schedule: "15 4 * * *"
  destination:
    s3: {bucket: example-backups, prefix: orders, region: eu-central-1, secretName: backup-key}
  retention: {count: 14}
