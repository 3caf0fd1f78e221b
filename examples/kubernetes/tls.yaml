# Clients must use TLS. The operator issues and renews all certificates.
# Clients connect to secure-client:2281, and trust ca.crt from the ConfigMap secure-ca.
apiVersion: ensemble.dev/v1alpha1
kind: Ensemble
metadata:
  name: secure
spec:
  replicas: 3
  tls:
    peer: {}
    client:
      mode: Required
      dnsNames: [zk.example.com]
      # To use cert-manager instead: issuerRef: {name: my-ca, kind: ClusterIssuer}
