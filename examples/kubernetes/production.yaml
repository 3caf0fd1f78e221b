# Five members across zones, with restricted access and restarts only on Saturday nights.
# Add backups.yaml. Create the superuser's Secret first:
#
#   kubectl create secret generic orders-super --from-literal=password="$(openssl rand -hex 24)"
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: orders
spec:
  replicas: 5
  resources:
    requests: {cpu: "1", memory: 4Gi}
    limits: {memory: 4Gi}
  storage:
    log: {size: 20Gi}   # add the storageClassName of your SSDs
  availability:
    spread: {zones: Required, hosts: Required}
  config:
    maxClientCnxns: "500"
  tls:
    client: {mode: Required}
  auth:
    superUser: {secretName: orders-super}
  networkPolicy:
    clientsFrom:
    - podSelector: {matchLabels: {uses-ensemble: orders}}
  update:
    maintenanceWindows:
    - {schedule: "0 2 * * SAT", duration: 3h, timeZone: UTC}
