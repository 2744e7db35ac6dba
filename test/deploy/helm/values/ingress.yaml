# Microservices behind an ingress controller, with a cloud identity and autoscaling.
architecture:
  microservices: { enabled: true }
  deployUnifiedServices: true
pyroscope:
  serviceAccount:
    annotations: { eks.amazonaws.com/role-arn: "arn:aws:iam::111122223333:role/hearth" }
  structuredConfig:
    storage: { backend: s3, s3: { bucket_name: profiles, endpoint: s3.us-east-2.amazonaws.com } }
  components:
    metastore: { replicaCount: 5 }
    segment-writer: { kind: StatefulSet }
    compaction-worker: { replicaCount: 0, podDisruptionBudget: { enabled: false } }
    distributor:
      autoscaling: { enabled: true, maxReplicas: 20 }
    query-backend:
      autoscaling:
        enabled: true
        targetCPUUtilizationPercentage: null
        targetMemoryUtilizationPercentage: 80
        behavior: { enabled: true, scaleDown: { stabilizationWindowSeconds: 900 } }
    tenant-settings: { replicaCount: 1 }
networkPolicy: { enabled: false }
auth: { existingSecret: tokens, sharedSecret: { existingSecret: shared, key: value } }
ingress:
  enabled: true
  className: nginx
  hosts: [profiles.example.com]
  annotations: { cert-manager.io/cluster-issuer: public }
  tls: [{ secretName: profiles-tls, hosts: [profiles.example.com] }]
