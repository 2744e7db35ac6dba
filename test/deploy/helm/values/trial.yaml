# As little as possible, with values that only Pyroscope's chart needs.
architecture:
  storage: { v1: false, v2: true }
  overwriteResources: { requests: { cpu: 10m } }
pyroscope:
  persistence: { enabled: false, allowDataLoss: true }
  podDisruptionBudget: { enabled: false }
  memberlist: { port: 7000 }
  rbac: { create: false }
  extraArgs: { memberlist.rejoin-interval: 30s }
networkPolicy: { enabled: false }
auth: { allowOpenIngress: true }
ingress: { enabled: true, pathType: Prefix }
alloy: { enabled: false, controller: { replicas: 2 } }
