# Tokens, sign-in with OIDC and TLS, from existing Secrets.
auth:
  existingSecret: hearth-auth
  oidc: { issuerUrl: "https://login.example.com", clientId: hearth, existingSecret: hearth-oidc }
tls:
  existingSecret: hearth-tls
  clientCa: { existingSecret: company-ca }
architecture: { deployUnifiedServices: true }
ingress:
  enabled: true
  hosts: [profiles.example.com]
  tls: [{ secretName: hearth-tls, hosts: [profiles.example.com] }]
serviceMonitor:
  enabled: true
  token: { existingSecret: prometheus-token }
  tlsConfig: { serverName: profiles.example.com }
scraper:
  namespaces: [shop]
  relabelConfigs: [{ action: labeldrop, regex: pod_template_hash }]
  scrapeConfigs: [{ job_name: machines, static_configs: [{ targets: ["10.0.0.1:6060"] }] }]
ebpf:
  enabled: true
  token: { existingSecret: profiler-token }
  tls: { serverName: profiles.example.com, clientSecret: profiler-tls }
