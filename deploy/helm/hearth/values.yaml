# The names of these values are those of Grafana Pyroscope's chart, so its values files carry over.
# values.schema.json and README.md are generated from this file: run `npm run generate -- chart` after a change.

# Values that are shared with a parent chart.
# @schema {additionalProperties: true}
global:
  # Registry of the images. It overrides `pyroscope.image.registry` and `ebpf.image.registry`.
  # @schema {type: [string, "null"]}
  imageRegistry: null

# Hearth itself. `components` can override the values from `replicaCount` on for one component.
pyroscope:
  # Replaces the chart's name in labels and in the names of objects.
  nameOverride: ""
  # Replaces the prefix of all object names. Metastore nodes store their names, so a later change needs a rebuild of the index.
  fullnameOverride: ""
  # DNS suffix of the cluster. It is part of the names of metastore nodes, so never change it later.
  cluster_domain: .cluster.local.
  # Hearth's configuration file as a map, such as `{storage: {backend: s3}}`. It is merged over `config`.
  structuredConfig: {}
  # Hearth's configuration file as text, which may contain Helm templates.
  config: ""
  # Limits per tenant, such as `{team-a: {ingestion_rate_mb: 20}}`. Pods reload them without a restart.
  tenantOverrides: {}
  # Threads for heavy work in each service. With 0, the number follows from the pod's limits on memory and CPU.
  workerThreads: 0
  # With false, every pod stores its own profiles, as the service hearth.
  disableSelfProfile: true
  # The service account of all pods except the scrapers and the eBPF profiler.
  serviceAccount:
    # Creates the account. Otherwise, it must exist.
    create: true
    # Name of the account. By default, it is named after the release.
    name: ""
    # Annotations that give the pods a cloud identity, such as `eks.amazonaws.com/role-arn`.
    annotations: {}
    # Mounts a token for the Kubernetes API. Neither Hearth nor cloud identities need it, but sidecars may.
    automountToken: false
  # The port for calls between Hearth's services.
  grpc:
    # Number of the port.
    port: 9095
    # Name of the port.
    port_name: grpc
  # The port for calls between metastore nodes.
  metastore:
    # Number of the port. It is part of the names of metastore nodes, so never change it later.
    port: 9099
    # Name of the port.
    port_name: raft
  # Ignored, because Hearth does not gossip.
  memberlist: {}
  # Ignored, because Hearth finds its own pods through DNS. The scrapers have `scraper.rbac`.
  rbac: {}
  # Overrides per component, such as `{segment-writer: {replicaCount: 5}}`. Naming one of the six services turns on microservices.
  # @schema {additionalProperties: {$ref: "#/definitions/component"}}
  components: {}

  # Number of pods of the single binary. More than one need object storage; use 3 or 5.
  replicaCount: 1
  # Ignored, because workloads are named after the release and their component.
  name: ""
  # Kind of workload. The metastore and the single binary must be a StatefulSet.
  # @schema {enum: [Deployment, StatefulSet]}
  kind: StatefulSet
  # The image, which you build from the Dockerfile in Hearth's repository.
  image:
    # Registry of the image.
    registry: ""
    # Name of the image.
    repository: hearth
    # Tag of the image. By default, it is the chart's `appVersion`.
    # @schema {type: [string, integer]}
    tag: ""
    # When to pull the image.
    # @schema {enum: [Always, IfNotPresent, Never]}
    pullPolicy: IfNotPresent
  # Secrets for pulling the image, such as `[{name: registry}]`.
  imagePullSecrets: []
  # Flags without their dash, such as `{log.level: debug}`. They override the chart's flags and the configuration file.
  # @schema {additionalProperties: {type: [string, number, boolean, "null"]}}
  extraArgs: {}
  # Environment variables, as names and values. A value may also be a source, such as `{valueFrom: …}`.
  extraEnvVars: {}
  # Environment variables with a source, such as `{AWS_SECRET_ACCESS_KEY: {valueFrom: {secretKeyRef: {name: s3, key: secret}}}}`. A list like a container's `env` works too.
  # @schema {type: [object, array, "null"], items: {type: object, required: [name]}}
  extraCustomEnvVars: null
  # Existing Secrets or ConfigMaps whose keys become environment variables, such as `[{secretRef: {name: s3}}]`.
  extraEnvFrom: []
  # Labels for all objects, including pods.
  extraLabels: {}
  # Annotations for pods.
  podAnnotations: {}
  # Resources of the single binary. The measurements behind all defaults are in docs/operations/sizing.md.
  resources: { requests: { cpu: 500m, memory: 384Mi }, limits: { memory: 2Gi } }
  # The Service for clients.
  service:
    # Type of the Service. Components that clients do not call always get a ClusterIP.
    # @schema {enum: [ClusterIP, NodePort, LoadBalancer]}
    type: ClusterIP
    # Port for pushes, queries, probes and metrics.
    port: 4040
    # Name of the port.
    port_name: http2
    # Protocol that gateways use toward this port. gRPC needs HTTP/2. With TLS, this default becomes `https`.
    appProtocol: kubernetes.io/h2c
    # Scheme of the probes. With `tls`, it is always HTTPS. Otherwise, HTTPS needs a sidecar, whose port each probe names in `httpGet.port`.
    # @schema {enum: [HTTP, HTTPS]}
    scheme: HTTP
    # Annotations for the Service.
    annotations: {}
    # Annotations for the headless Service, through which Hearth's pods find each other.
    headlessAnnotations: {}
    # Further ports, for example those of sidecars.
    extraPorts: []
    # Sends clients to pods that are not ready, too.
    publishNotReadyAddresses: false
  # The volume of the metastore or the single binary. The other components keep no state and get none.
  persistence:
    # Keeps the index on a PersistentVolume. Otherwise, it is lost with its pod.
    enabled: true
    # Confirms that the index may be lost. Without this, `enabled: false` is rejected.
    allowDataLoss: false
    # Size of each volume. Without object storage, it also holds all profiles, so set `structuredConfig.limits.retention_size` well below it.
    size: 10Gi
    # Storage class of the volumes. By default, it is the cluster's default class.
    # @schema {type: [string, "null"]}
    storageClassName: null
    # Access modes of the volumes.
    accessModes: [ReadWriteOnce]
    # Annotations for the claims.
    annotations: {}
    # Labels that select among existing volumes.
    selectorLabels: {}
    # A complete label selector, which replaces `selectorLabels`.
    selector: {}
    # Further claims for each pod of a StatefulSet, which `extraVolumeMounts` can mount.
    extraVolumeClaimTemplates: []
    # An existing claim to use instead of a new one. This works only with one replica.
    existingClaim: ""
    # Directory of the volume to use instead of its root.
    subPath: ""
    # Where the index is.
    metastore:
      # Directory of the index within the volume.
      subPath: .metastore
  # Startup probe. It allows ten minutes for loading a large index, or for waiting for the other metastore nodes.
  startupProbe: { periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 600 }
  # Liveness probe, which asks `/live`.
  livenessProbe: { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
  # Readiness probe. It covers only the pod itself, so that a storage outage does not take all pods out of service.
  readinessProbe: { periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3 }
  # How long a new pod must be ready before a rollout continues. It should cover the time for which the cluster's DNS caches addresses.
  minReadySeconds: 30
  # How long a pod may take to finish its work after SIGTERM. It exits as soon as it is done.
  terminationGracePeriodSeconds: 120
  # The PodDisruptionBudget of each component.
  podDisruptionBudget:
    # Creates the budget.
    enabled: true
    # Number or percentage of a component's pods that may be evicted at once.
    # @schema {type: [integer, string]}
    maxUnavailable: 1
    # Number or percentage of a component's pods that must remain. It replaces `maxUnavailable`.
    # @schema {type: [integer, string, "null"]}
    minAvailable: null
  # A HorizontalPodAutoscaler. Set it per component, since the metastore and the single binary cannot have one.
  autoscaling:
    # Creates the autoscaler, which then replaces `replicaCount`.
    enabled: false
    # Smallest number of pods.
    minReplicas: 2
    # Largest number of pods.
    maxReplicas: 6
    # Target for CPU usage, as a percentage of the request.
    # @schema {type: [integer, "null"]}
    targetCPUUtilizationPercentage: 60
    # Target for memory usage, as a percentage of the request.
    # @schema {type: [integer, "null"]}
    targetMemoryUtilizationPercentage: null
    # Further metrics to scale by.
    customMetrics: []
    # Policies for `scaleUp` and `scaleDown`.
    behavior: {}
  # Security context of pods.
  podSecurityContext:
    {
      runAsNonRoot: true,
      runAsUser: 10001,
      runAsGroup: 10001,
      fsGroup: 10001,
      fsGroupChangePolicy: OnRootMismatch,
      seccompProfile: { type: RuntimeDefault },
    }
  # Security context of Hearth's container.
  securityContext:
    { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
  # Lets sidecars and debug containers see Hearth's process and send signals to it.
  shareProcessNamespace: false
  # Affinity of pods. Unless it has a `podAntiAffinity`, the pods of a component prefer different nodes.
  affinity: {}
  # How pods are spread. A constraint without a `labelSelector` applies to the pods of each component.
  topologySpreadConstraints:
    [{ topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }]
  # Labels of the nodes on which pods may run.
  nodeSelector: {}
  # Taints that pods tolerate.
  tolerations: []
  # Priority class of pods.
  priorityClassName: ""
  # Must be false, because NetworkPolicies cannot protect the internal ports on the node's network.
  hostNetwork: false
  # DNS policy of pods.
  dnsPolicy: ClusterFirst
  # Containers that run before Hearth starts.
  initContainers: []
  # Containers that run next to Hearth.
  extraContainers: []
  # Further volumes, for example with certificates.
  extraVolumes: []
  # Further mounts in Hearth's container.
  extraVolumeMounts: []

# How Hearth's services are divided among pods.
architecture:
  # One workload for each service.
  microservices:
    # Runs microservices instead of the single binary. They need object storage. If you change this later, Helm prints the steps that move the index.
    enabled: false
    # Defaults of the components. They override `pyroscope`, and `pyroscope.components` overrides them.
    # @schema {properties: {}, additionalProperties: {$ref: "#/definitions/component"}}
    v2:
      # Accepts and decodes profiles.
      distributor:
        {
          kind: Deployment,
          replicaCount: 2,
          resources: { requests: { cpu: 500m, memory: 384Mi }, limits: { memory: 1Gi } },
        }
      # Stores profiles in the bucket.
      segment-writer:
        {
          kind: Deployment,
          replicaCount: 3,
          resources: { requests: { cpu: 250m, memory: 256Mi }, limits: { memory: 1Gi } },
        }
      # Keeps the index.
      metastore:
        {
          kind: StatefulSet,
          replicaCount: 3,
          resources: { requests: { cpu: 250m, memory: 512Mi }, limits: { memory: 2Gi } },
        }
      # Merges small blocks into larger ones.
      compaction-worker:
        {
          kind: Deployment,
          replicaCount: 2,
          resources: { requests: { cpu: 500m, memory: 512Mi }, limits: { memory: 2Gi } },
        }
      # Plans queries and serves the pages.
      query-frontend:
        {
          kind: Deployment,
          replicaCount: 2,
          resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 1Gi } },
        }
      # Reads blocks.
      query-backend:
        {
          kind: Deployment,
          replicaCount: 2,
          resources: { requests: { cpu: 500m, memory: 640Mi }, limits: { memory: 1Gi } },
        }
    # Ignored, because Hearth has none of these components.
    v1: {}
    # Ignored, because Hearth does not gossip.
    clusterLabelSuffix: ""
  # Resources that replace those of all components, for example in a small test cluster.
  overwriteResources: {}
  # Adds the Services `<release>-write` and `<release>-read` on port 80, which are the same in both architectures.
  deployUnifiedServices: false
  # Pyroscope's storage architectures. Hearth corresponds to v2.
  storage:
    # Must be false.
    v1: false
    # Must be true.
    v2: true
    # Ignored, because there is only one storage architecture.
    migration: {}

# Scrapers fetch profiles from Go programs; see docs/guides/scraping.md. `alloy.enabled: false` turns them off. `pyroscope.components.scraper` overrides further values of their pods.
scraper:
  # Number of scrapers, which divide the targets among them. You can change it at any time.
  replicaCount: 1
  # Resources of each scraper.
  resources: { requests: { cpu: 100m, memory: 192Mi }, limits: { memory: 1Gi } }
  # Scrapes the pods that have `profiles.grafana.com/…` annotations.
  annotatedPods: true
  # Namespaces in which the scrapers may list pods, each with a Role. Without any, they get a ClusterRole for all.
  # @schema {items: {type: string}}
  namespaces: []
  # Tenant that gets the profiles of annotated pods. Any other than `anonymous` needs multi-tenancy.
  tenant: anonymous
  # Time between scrapes of annotated pods.
  interval: 15s
  # Relabeling rules for annotated pods, such as `[{action: labeldrop, regex: pod_template_hash}]`.
  relabelConfigs: []
  # Further jobs, in the form of `scrape_configs`. Scrapers reload them without a restart. They end up in a ConfigMap, so mount credentials as files.
  # @schema {items: {type: object, required: [job_name]}}
  scrapeConfigs: []
  # The scrapers' own service account, so that Hearth's other services may not list pods.
  serviceAccount:
    # Creates the account. Otherwise, it must exist.
    create: true
    # Name of the account. By default, it is named after the scrapers.
    name: ""
  # Permission to list and watch pods, which is all that scrapers need.
  rbac:
    # Creates the roles and binds them to the account.
    create: true

# OpenTelemetry's eBPF profiler, which records the CPU time of every program on every node; see docs/guides/ebpf.md.
ebpf:
  # Runs the profiler as a DaemonSet. Its pods are privileged, and need Linux 5.10 or later.
  enabled: false
  # The image, which OpenTelemetry publishes. It is pulled with `pyroscope.imagePullSecrets`.
  image:
    # Registry of the image.
    registry: docker.io
    # Name of the image.
    repository: otel/opentelemetry-collector-ebpf-profiler
    # Tag of the image. The chart's configuration is written for this version.
    tag: 0.165.0
    # When to pull the image.
    # @schema {enum: [Always, IfNotPresent, Never]}
    pullPolicy: IfNotPresent
  # Tenant that gets the profiles. By default, it is the token's only tenant, or `anonymous` if there is no token.
  tenant: ""
  # A token with the role `write`, which the profiler needs if authentication is on.
  token:
    # Secret that holds the token, without a line break at the end.
    existingSecret: ""
    # Key of the token in that Secret.
    key: token
  # How the profiler connects if Hearth has TLS on.
  tls:
    # A name in Hearth's certificate. By default, it must contain that of the Service, such as `hearth.NAMESPACE.svc`.
    serverName: ""
    # The authority that issued Hearth's certificate. The profiler also trusts the public ones.
    ca:
      # Secret that holds it. By default, it is `tls.existingSecret`, if that has the key.
      existingSecret: ""
      # Key in that Secret.
      key: ca.crt
    # Secret with a client's `tls.crt` and `tls.key`, if certificates are required. Pods reload it without a restart.
    clientSecret: ""
  # The Collector's configuration as a map, such as `{receivers: {profiling: {samples_per_second: 50}}}`. It is merged over the chart's, and lists replace the chart's lists.
  extraConfig: {}
  # Resources of each pod.
  resources: { requests: { cpu: 50m, memory: 256Mi }, limits: { memory: 1Gi } }
  # Labels of the nodes to profile.
  nodeSelector: { kubernetes.io/os: linux }
  # Taints that pods tolerate. By default, they tolerate all.
  tolerations: [{ operator: Exists }]
  # Priority class of pods.
  priorityClassName: ""
  # Annotations for pods.
  podAnnotations: {}
  # The profiler's own service account.
  serviceAccount:
    # Creates the account. Otherwise, it must exist.
    create: true
    # Name of the account. By default, it is named after the DaemonSet.
    name: ""
  # Permission to list and watch the pods of all namespaces, which is all that the profiler needs.
  rbac:
    # Creates the role and binds it to the account.
    create: true

# Tokens, roles and sign-in; see docs/operations/kubernetes.md. The chart creates no Secrets, and pods reload them without a restart.
auth:
  # Secret with the token file that `hearth token new` writes. Setting it turns authentication on.
  existingSecret: ""
  # Key of the token file in that Secret.
  key: auth.yaml
  # The secret by which pods recognize each other and browser sessions, such as the output of `openssl rand -hex 32`.
  sharedSecret:
    # Secret that holds it. By default, it is `auth.existingSecret`. If several pods are running, set this in an upgrade of its own first.
    existingSecret: ""
    # Key in that Secret.
    key: shared-secret
  # Sign-in with OpenID Connect. If `networkPolicy.egress` has rules, they must allow the provider.
  oidc:
    # URL of the provider. Setting it turns this sign-in on.
    issuerUrl: ""
    # ID under which Hearth is registered at the provider.
    clientId: ""
    # Secret with the client secret. A public client has none.
    existingSecret: ""
    # Key of the client secret in that Secret.
    key: client-secret
    # Hearth's addresses, each followed by `/oidc-callback`. By default, the address is `alerts.externalUrl` or the first host of the Ingress.
    # @schema {items: {type: string}}
    redirectUrls: []
    # Scopes to ask for besides `openid`. Some providers reveal groups only with the scope `groups`.
    # @schema {items: {type: string}}
    scopes: [email, profile]
    # Claim that lists a user's groups.
    groupsClaim: groups
  # Confirms that an Ingress, an HTTPRoute, a LoadBalancer or a NodePort may publish Hearth without authentication. Without this, that is rejected.
  allowOpenIngress: false

# TLS on the ports for clients and operators. Probes, Services, the ServiceMonitor and ingress-nginx follow it. An HTTPRoute also needs a BackendTLSPolicy.
tls:
  # Secret with `tls.crt` and `tls.key`, as cert-manager writes it. Setting it turns TLS on. Pods reload it without a restart.
  existingSecret: ""
  # The authorities that issue the certificates of clients.
  clientCa:
    # Secret that holds them. Setting it makes Hearth ask clients for a certificate.
    existingSecret: ""
    # Key in that Secret.
    key: ca.crt
  # Whether clients must have a certificate. This matters only with `clientCa`.
  # @schema {enum: [VerifyClientCertIfGiven, RequireAndVerifyClientCert]}
  clientAuth: VerifyClientCertIfGiven
  # Secret with a client's `tls.crt` and `tls.key` for probes and `helm test`, if certificates are required. Probes then run as commands, which takes more CPU.
  probeSecret: ""

# Ingresses for all routes in routes.yaml. They need `auth.existingSecret` or `auth.allowOpenIngress`.
ingress:
  # Creates two Ingresses: one for HTTP, and one for gRPC.
  enabled: false
  # Class of the ingress controller.
  className: ""
  # Host names. Browsers may change data only at these. Without any, the Ingresses match all hosts.
  # @schema {items: {type: string}}
  hosts: []
  # Certificates, such as `[{secretName: tls, hosts: [profiles.example.com]}]`. Most controllers need TLS for gRPC.
  tls: []
  # How paths match. ingress-nginx rejects dots in a `Prefix`, whereas the load balancers of AWS and Google need `Prefix`.
  # @schema {enum: [ImplementationSpecific, Prefix]}
  pathType: ImplementationSpecific
  # Labels for both Ingresses.
  labels: {}
  # Annotations for both Ingresses. The default lifts the limit of 1 MB that ingress-nginx puts on pushes and debug information.
  annotations: { nginx.ingress.kubernetes.io/proxy-body-size: 1g }
  # Further annotations for the gRPC Ingress, which tell the controller to use HTTP/2 toward Hearth.
  grpcAnnotations: { nginx.ingress.kubernetes.io/backend-protocol: GRPC }

# An HTTPRoute of the Gateway API for all routes in routes.yaml. It needs `auth.existingSecret` or `auth.allowOpenIngress`.
httpRoute:
  # Creates the HTTPRoute.
  enabled: false
  # The Gateway to attach to.
  gateway:
    # Name of the Gateway.
    name: ""
    # Namespace of the Gateway. By default, it is that of the release.
    namespace: ""
    # Listener of the Gateway. By default, all listeners are used.
    # @schema {type: [string, "null"]}
    sectionName: null
  # Host names. Browsers may change data only at these.
  # @schema {items: {type: string}}
  hostnames: []
  # Timeouts of all rules, such as `{request: 60s}`.
  timeouts: {}
  # Labels for the HTTPRoute.
  labels: {}
  # Annotations for the HTTPRoute.
  annotations: {}

# NetworkPolicies that reserve the internal ports for Hearth's own pods. Without authentication, callers there can act as any tenant.
networkPolicy:
  # Creates the policies.
  enabled: true
  # Peers that may reach the port for clients; remember Prometheus and the ingress controller. Without any, everybody may.
  clients: []
  # Peers that may reach the admin port if `admin_server.mode` is `exclusive`, such as Prometheus. Without any, it is closed.
  adminClients: []
  # Further ingress rules, for example for the ports of sidecars.
  extraIngress: []
  # Egress rules, which must allow the object storage. DNS and Hearth's pods are added. Without any, everything is allowed.
  egress: []
  # Peers that query frontends may reach to send alerts, such as `[{namespaceSelector: …}]`. They matter only if `egress` has rules.
  alertmanagers: []
  # Further egress rules for the scrapers and the eBPF profiler, which matter only if `egress` has rules. The default allows all pods, and the usual ports of the Kubernetes API.
  scraperEgress: [{ to: [{ namespaceSelector: {} }] }, { ports: [{ port: 443 }, { port: 6443 }] }]
  # Peers that query frontends may reach to send the samples of recording rules. They matter only if `egress` has rules.
  remoteWriteReceivers: []

# Alerts about slower releases and leaks; see docs/guides/finding-alerts.md. Put credentials, such as HEARTH_ALERTS_BEARER_TOKEN, into `pyroscope.extraCustomEnvVars`.
alerts:
  # Alertmanagers that get the alerts, such as `[http://alertmanager-operated.monitoring:9093]`.
  # @schema {items: {type: string}}
  alertmanagerUrls: []
  # Address of Hearth's UI, to which alerts link. By default, it is the first host of the Ingress.
  externalUrl: ""
  # Further labels for every alert, such as `{cluster: eu}`.
  # @schema {additionalProperties: {type: string}}
  labels: {}

# Recording rules, which the query frontends or the single binary evaluate; see docs/guides/recording-rules.md. Put credentials, such as HEARTH_RULER_BEARER_TOKEN, into `pyroscope.extraCustomEnvVars`.
ruler:
  # Evaluates the rules. Static rules go into `pyroscope.structuredConfig.limits.recording_rules`, or into `pyroscope.tenantOverrides`.
  enabled: false
  # Receiver of the samples, such as `http://prometheus-operated.monitoring:9090/api/v1/write`. Without one, they can only be scraped.
  remoteWriteUrl: ""
  # Another name for `profiles_tenant`, the label that gets the tenant's ID with multi-tenancy.
  tenantLabel: ""

# A ServiceMonitor of the Prometheus Operator for all components.
serviceMonitor:
  # Creates the ServiceMonitor.
  enabled: false
  # Labels by which Prometheus selects it.
  labels: {}
  # Annotations for the ServiceMonitor.
  annotations: {}
  # Namespaces in which to look for Services. By default, it is that of the release.
  namespaceSelector: {}
  # Further conditions on the labels of Services.
  matchExpressions: []
  # Time between scrapes. By default, Prometheus decides.
  # @schema {type: [string, "null"]}
  interval: null
  # Time limit of a scrape. By default, Prometheus decides.
  # @schema {type: [string, "null"]}
  scrapeTimeout: null
  # Relabeling of targets. The alerts and dashboards rely on the labels `namespace` and `job`.
  relabelings: []
  # Relabeling of scraped series.
  metricRelabelings: []
  # Labels of Services to copy to their series.
  targetLabels: []
  # A token with the role `monitor`, which Prometheus needs if authentication is on.
  token:
    # Secret that holds the token, in the namespace of the release.
    existingSecret: ""
    # Key of the token in that Secret.
    key: token
  # Scheme of scrapes. With `tls`, it is always https.
  # @schema {enum: [http, https]}
  scheme: http
  # TLS settings of scrapes, such as `{serverName: profiles.example.com}`. They are required with `tls`.
  tlsConfig: {}

# A PrometheusRule with the alerts in alerts.yaml, which docs/operations/runbooks.md explains.
prometheusRule:
  # Creates the PrometheusRule.
  enabled: false
  # Labels by which Prometheus selects it.
  labels: {}
  # Where your team reads docs/operations/runbooks.md, such as its address in your copy of the repository. Each alert links to its section.
  runbookUrl: docs/operations/runbooks.md

# ConfigMaps with the Grafana dashboards, which docs/operations/monitoring.md explains. They need the ServiceMonitor, or another way to scrape the pods.
dashboards:
  # Creates the ConfigMaps. If several releases share a Grafana, enable this in only one of them.
  enabled: false
  # Further labels. The ConfigMaps already have `grafana_dashboard: "1"`, which Grafana's sidecar looks for.
  labels: {}
  # Annotations, such as `{grafana_folder: Hearth}`.
  annotations: {}
  # Where to create the ConfigMaps, if the sidecar watches only its own namespace. By default, it is that of the release.
  configMapNamespace: ""
  # The namespace that is selected when a dashboard opens. By default, it is that of the release.
  namespace: ""

# Further objects to install, as maps or text. They may contain Helm templates.
extraObjects: []

# This chart does not install MinIO.
# @schema {additionalProperties: true}
minio:
  # Must be false.
  enabled: false

# Hearth's own scrapers take the place of Grafana Alloy. Alloy's other values are ignored; see `scraper`.
# @schema {additionalProperties: true}
alloy:
  # Runs the scrapers.
  enabled: true

# Hearth's own scrapers also take the place of Grafana Agent.
# @schema {additionalProperties: true}
agent:
  # Runs the scrapers even if `alloy.enabled` is false.
  enabled: false
