# Generated from the chart and monitoring.yaml by `npm run generate -- chart`. Do not edit.
---
# Source: hearth/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: all
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "hearth"
              app.kubernetes.io/instance: "hearth"
    - ports:
        - port: 4040
      from:
        - namespaceSelector:
            matchLabels:
              profiling: allowed
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "hearth"
              app.kubernetes.io/instance: "hearth"
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    - ports:
      - port: 443
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
# Source: hearth/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hearth-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: scraper
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "hearth"
              app.kubernetes.io/instance: "hearth"
    - ports:
        - port: 4040
      from:
        - namespaceSelector:
            matchLabels:
              profiling: allowed
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "hearth"
              app.kubernetes.io/instance: "hearth"
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    - ports:
      - port: 443
    - to:
      - namespaceSelector: {}
    - ports:
      - port: 443
      - port: 6443
---
# Source: hearth/templates/disruption-budgets.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: all
---
# Source: hearth/templates/disruption-budgets.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hearth-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: scraper
---
# Source: hearth/templates/scraper.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hearth-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
---
# Source: hearth/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
---
# Source: hearth/templates/configmaps.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: hearth-config
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
data:
  config.yaml: |
    compaction_worker:
      job_concurrency: 0
    distributor:
      worker_threads: 0
    multitenancy_enabled: true
    query_backend:
      worker_threads: 0
    query_frontend:
      merge_workers: 0
    segment_writer:
      build_threads: 0
    server:
      http_listen_address: ""
---
# Source: hearth/templates/configmaps.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: hearth-overrides-config
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
data:
  overrides.yaml: |
    overrides:
      team-a:
        ingestion_rate_mb: 20
        max_profile_size_bytes: 16777216
---
# Source: hearth/templates/scraper.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: hearth-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
data:
  scrape.yaml: |
    scrape_configs:
    - job_name: kubernetes-pods
      kubernetes_sd_configs:
      - role: pod
      pod_annotations: true
      scrape_interval: 15s
      tenant: anonymous
---
# Source: hearth/templates/scraper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: hearth-scraper.hearth
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, watch] }
---
# Source: hearth/templates/scraper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: hearth-scraper.hearth
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: hearth-scraper.hearth }
subjects:
  - { kind: ServiceAccount, name: hearth-scraper, namespace: "hearth" }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - name: http2
      port: 4040
      targetPort: http2
      appProtocol: kubernetes.io/h2c
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-headless
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - { name: http2, port: 4040 }
    - { name: grpc, port: 9095, appProtocol: tcp }
    - { name: raft, port: 9099, appProtocol: tcp }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: scraper
  ports:
    - name: http2
      port: 4040
      targetPort: http2
      appProtocol: kubernetes.io/h2c
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-scraper-headless
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: scraper
  ports:
    - { name: http2, port: 4040 }
    - { name: grpc, port: 9095, appProtocol: tcp }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-distributor
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - name: http2
      port: 4040
      targetPort: http2
      appProtocol: kubernetes.io/h2c
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-query-frontend
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - name: http2
      port: 4040
      targetPort: http2
      appProtocol: kubernetes.io/h2c
---
# Source: hearth/templates/workloads.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hearth-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  replicas: 1
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: scraper
  strategy:
    rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 }
  template:
    metadata:
      labels:
        app.kubernetes.io/component: scraper
        app.kubernetes.io/instance: hearth
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: hearth
        app.kubernetes.io/version: 0.1.0
      annotations:
        checksum/config: 04a1938376edc5754668c9b8b739aecaa976ebf23da66eb5829294991e4f6fdb
    spec:
      serviceAccountName: hearth-scraper
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 120
      dnsPolicy: ClusterFirst
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: scraper
                  app.kubernetes.io/instance: hearth
                  app.kubernetes.io/name: hearth
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: scraper
            app.kubernetes.io/instance: hearth
            app.kubernetes.io/name: hearth
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: scraper
          image: "hearth:0.1.0"
          imagePullPolicy: IfNotPresent
          args:
            - "-distributor.address=dns:///hearth-headless.hearth.svc.cluster.local.:9095"
            - "-runtime-config.file=/etc/hearth/overrides/overrides.yaml"
            - "-scrape.config-file=/etc/hearth/scrape/scrape.yaml"
            - "-scraper.address=dns:///hearth-scraper-headless.hearth.svc.cluster.local.:9095"
            - "-server.grpc-listen-port=9095"
            - "-server.http-listen-port=4040"
            - "-target=scraper"
          env:
            - { name: HEARTH_CONFIG_FILE, value: /etc/hearth/config/config.yaml }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          ports:
            - { name: http2, containerPort: 4040 }
            - { name: grpc, containerPort: 9095 }
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /live
              port: http2
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /ready?scope=process
              port: http2
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /live
              port: http2
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 5
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 192Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: config, mountPath: /etc/hearth/config }
            - { name: overrides, mountPath: /etc/hearth/overrides }
            - { name: hearth-scrape, mountPath: /etc/hearth/scrape }
            - { name: data, mountPath: /data }
            - { name: hearth-tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: hearth-config } }
        - { name: overrides, configMap: { name: hearth-overrides-config } }
        - { name: hearth-scrape, configMap: { name: hearth-scraper } }
        - { name: hearth-tmp, emptyDir: {} }
        - { name: data, emptyDir: {} }
---
# Source: hearth/templates/workloads.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  replicas: 1
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: all
  serviceName: hearth-headless
  podManagementPolicy: Parallel
  template:
    metadata:
      labels:
        app.kubernetes.io/component: all
        app.kubernetes.io/instance: hearth
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: hearth
        app.kubernetes.io/version: 0.1.0
      annotations:
        checksum/config: 04a1938376edc5754668c9b8b739aecaa976ebf23da66eb5829294991e4f6fdb
    spec:
      serviceAccountName: hearth
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 120
      dnsPolicy: ClusterFirst
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: all
                  app.kubernetes.io/instance: hearth
                  app.kubernetes.io/name: hearth
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: all
            app.kubernetes.io/instance: hearth
            app.kubernetes.io/name: hearth
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: hearth
          image: "hearth:0.1.0"
          imagePullPolicy: IfNotPresent
          args:
            - "-distributor.address=dns:///hearth-headless.hearth.svc.cluster.local.:9095"
            - "-metastore.min-ready-duration=0s"
            - "-metastore.raft.bind-address=:9099"
            - "-metastore.raft.bootstrap-peers=hearth-0.hearth-headless.hearth.svc.cluster.local.:9099"
            - "-metastore.raft.dir=/data/.metastore/raft"
            - "-metastore.raft.server-id=$(POD_NAME).hearth-headless.hearth.svc.cluster.local.:9099"
            - "-ruler.enabled=true"
            - "-ruler.remote-write-url=http://prometheus-operated.monitoring:9090/api/v1/write"
            - "-ruler.tenant-label=tenant"
            - "-runtime-config.file=/etc/hearth/overrides/overrides.yaml"
            - "-scraper.address=dns:///hearth-scraper-headless.hearth.svc.cluster.local.:9095"
            - "-server.grpc-listen-port=9095"
            - "-server.http-listen-port=4040"
            - "-target=all"
          env:
            - { name: HEARTH_CONFIG_FILE, value: /etc/hearth/config/config.yaml }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          ports:
            - { name: http2, containerPort: 4040 }
            - { name: grpc, containerPort: 9095 }
            - { name: raft, containerPort: 9099 }
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /live
              port: http2
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /ready?scope=process
              port: http2
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /live
              port: http2
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: config, mountPath: /etc/hearth/config }
            - { name: overrides, mountPath: /etc/hearth/overrides }
            - { name: data, mountPath: /data }
            - { name: hearth-tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: hearth-config } }
        - { name: overrides, configMap: { name: hearth-overrides-config } }
        - { name: hearth-tmp, emptyDir: {} }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources: { requests: { storage: "10Gi" } }
---
# Source: hearth/templates/prometheusrule.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    release: prometheus
spec:
  groups:
  - name: hearth
    rules:
    - alert: HearthPodDown
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthpoddown
        summary: Prometheus cannot scrape {{ $labels.instance }}.
      expr: |
        up{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} == 0
      for: 10m
      labels:
        severity: warning
    - alert: HearthPodRestarting
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthpodrestarting
        summary: '{{ $labels.instance }} has restarted {{ $value }} times within an
          hour.'
      expr: |
        changes(process_start_time_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[1h]) >= 3
      labels:
        severity: warning
    - alert: HearthClockWrong
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthclockwrong
        summary: The clock of {{ $labels.instance }} differs from that of Prometheus
          by {{ $value | humanizeDuration }}.
      expr: |
        abs(pyroscope_clock_timestamp_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} - timestamp(pyroscope_clock_timestamp_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"})) > 60
      for: 5m
      labels:
        severity: warning
    - alert: HearthPushesFailing
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthpushesfailing
        summary: '{{ $value | humanizePercentage }} of the pushes fail.'
      expr: |
        sum by (namespace, job) (rate(pyroscope_request_duration_seconds_count{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", route=~".*(ingest|pusherservice_push|v1development.*)", status_code=~"5.."}[5m]))
        / sum by (namespace, job) (rate(pyroscope_request_duration_seconds_count{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", route=~".*(ingest|pusherservice_push|v1development.*)"}[5m])) > 0.01
      for: 5m
      labels:
        severity: critical
    - alert: HearthPushesSlow
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthpushesslow
        summary: One push in a hundred takes more than {{ $value | humanizeDuration
          }}.
      expr: |
        histogram_quantile(0.99, sum by (namespace, job, le) (rate(pyroscope_request_duration_seconds_bucket{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", route=~".*(ingest|pusherservice_push|v1development.*)"}[5m]))) > 2.5
      for: 15m
      labels:
        severity: warning
    - alert: HearthQueriesFailing
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthqueriesfailing
        summary: '{{ $value | humanizePercentage }} of the queries fail.'
      expr: |
        sum by (namespace, job) (rate(pyroscope_request_duration_seconds_count{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", route=~".*(querierservice_.*|render.*)", status_code=~"5.."}[5m]))
        / sum by (namespace, job) (rate(pyroscope_request_duration_seconds_count{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", route=~".*(querierservice_.*|render.*)"}[5m])) > 0.05
      for: 10m
      labels:
        severity: critical
    - alert: HearthQueriesIncomplete
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthqueriesincomplete
        summary: Queries omit data because blocks are missing or corrupt.
      expr: |
        sum by (namespace, job) (rate(pyroscope_query_frontend_incomplete_queries_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m])) > 0
      labels:
        severity: warning
    - alert: HearthWritersOverloaded
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthwritersoverloaded
        summary: Segment writers reject pushes because too much data waits for the bucket.
      expr: |
        sum by (namespace, job) (rate(pyroscope_segment_writer_rejected_pushes_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m])) > 0
      for: 10m
      labels:
        severity: warning
    - alert: HearthBackendsOverloaded
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthbackendsoverloaded
        summary: Query backends reject reads because too many are running.
      expr: |
        sum by (namespace, job) (rate(pyroscope_query_backend_rejected_reads_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m])) > 0
      for: 15m
      labels:
        severity: warning
    - alert: HearthThreadsStuck
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearththreadsstuck
        summary: The {{ $labels.role }} threads of {{ $labels.instance }} are stuck,
          or have to be replaced again and again.
      expr: |
        max by (namespace, job, instance, role) (pyroscope_thread_stall_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) > 300
        or sum by (namespace, job, instance, role) (rate(pyroscope_threads_lost_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m])) > 0
      for: 15m
      labels:
        severity: warning
    - alert: HearthTenantThrottled
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthtenantthrottled
        summary: Profiles of the tenant {{ $labels.tenant }} are rejected as {{ $labels.reason
          }}.
      expr: |
        sum by (namespace, job, tenant, reason) (rate(pyroscope_discarded_bytes_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", reason=~"rate_limited|ingest_limit_reached"}[5m])) > 0
      for: 15m
      labels:
        severity: warning
    - alert: HearthOverridesInvalid
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthoverridesinvalid
        summary: The limits per tenant cannot be loaded.
      expr: |
        min by (namespace, job) (pyroscope_runtime_config_last_reload_successful{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) == 0
      for: 5m
      labels:
        severity: warning
    - alert: HearthPushesRejected
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthpushesrejected
        summary: Pushes are rejected as {{ $labels.reason }}.
      expr: |
        sum by (namespace, job, reason) (rate(pyroscope_auth_rejections_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", role="write"}[5m])) > 0
      for: 15m
      labels:
        severity: warning
    - alert: HearthTokenExpiring
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthtokenexpiring
        summary: The token {{ $labels.token }} expires within 14 days, or has expired.
      expr: |
        min by (namespace, job, token) (pyroscope_auth_token_expiry_timestamp_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) - time() < 14 * 86400
      for: 5m
      labels:
        severity: warning
    - alert: HearthAuthFileInvalid
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthauthfileinvalid
        summary: The file with the {{ $labels.file }} cannot be loaded, so changes to
          it have no effect.
      expr: |
        min by (namespace, job, file) (pyroscope_auth_last_reload_successful{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) == 0
      for: 5m
      labels:
        severity: warning
    - alert: HearthInternalTokenRejected
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthinternaltokenrejected
        summary: Hearth's processes reject each other's calls, because their shared
          secrets differ.
      expr: |
        sum by (namespace, job) (rate(pyroscope_auth_internal_rejections_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", direction="outgoing"}[2m])) > 0
      for: 5m
      labels:
        severity: warning
    - alert: HearthCertificateExpiring
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthcertificateexpiring
        summary: The {{ $labels.certificate }} certificate expires within 7 days, or
          has expired.
      expr: |
        min by (namespace, job, certificate) (pyroscope_tls_certificate_expiry_timestamp_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) - time() < 7 * 86400
      for: 5m
      labels:
        severity: warning
    - alert: HearthCertificateInvalid
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthcertificateinvalid
        summary: The files for TLS cannot be loaded, so the previous certificate stays
          in use.
      expr: |
        min by (namespace, job) (pyroscope_tls_last_reload_successful{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) == 0
      for: 5m
      labels:
        severity: warning
    - alert: HearthBucketFailing
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthbucketfailing
        summary: '{{ $value | humanizePercentage }} of the {{ $labels.operation }} operations
          on the bucket fail.'
      expr: |
        sum by (namespace, job, operation) (rate(objstore_bucket_operation_failures_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m]))
        / sum by (namespace, job, operation) (rate(objstore_bucket_operations_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m])) > 0.05
      for: 5m
      labels:
        severity: critical
    - alert: HearthBucketNotOwned
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthbucketnotowned
        summary: The metastore does not own its bucket, and rejects queries.
      expr: |
        max by (namespace, job) (pyroscope_metastore_bucket_owned{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) == 0
      for: 5m
      labels:
        severity: critical
    - alert: HearthDiskFillingUp
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthdiskfillingup
        summary: The disk with the profiles will soon be full, and pushes will fail.
          Set retention_size, or enlarge the disk.
      expr: |
        min by (namespace, job) (pyroscope_metastore_storage_disk_full_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} > 0) < 7 * 86400
        or min by (namespace, job) (pyroscope_metastore_storage_disk_free_bytes{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} > 0) < 2 ^ 30
      for: 15m
      labels:
        severity: warning
    - alert: HearthIndexBehindBucket
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthindexbehindbucket
        summary: The metastore's index lacks stored profiles, so queries fail or are
          incomplete.
      expr: |
        min by (namespace, job) (pyroscope_metastore_index_lag_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) > 300
      for: 2m
      labels:
        severity: critical
    - alert: HearthDeadLetters
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthdeadletters
        summary: Segment writers cannot register their segments with the metastore.
      expr: |
        sum by (namespace, job) (rate(pyroscope_segment_writer_store_metadata_dlq{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[5m])) > 0
      for: 10m
      labels:
        severity: warning
    - alert: HearthDeadLettersRejected
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthdeadlettersrejected
        summary: Acknowledged profiles are missing, because dead letters ended as {{
          $labels.status }}.
      expr: |
        pyroscope_metastore_dlq_recovery_attempts_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", status=~"rejected|given_up"} > 0
        unless pyroscope_metastore_dlq_recovery_attempts_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", status=~"rejected|given_up"} == pyroscope_metastore_dlq_recovery_attempts_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", status=~"rejected|given_up"} offset 1h
      labels:
        severity: warning
    - alert: HearthMetastoreNoLeader
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthmetastorenoleader
        summary: The metastore has no leader.
      expr: |
        count by (namespace, job) (max_over_time(pyroscope_metastore_raft_state{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[1h]))
        unless count by (namespace, job) (pyroscope_metastore_raft_state{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", state="Leader"})
      for: 1m
      labels:
        severity: critical
    - alert: HearthMetastoreGroupShrunk
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthmetastoregroupshrunk
        summary: The metastore has {{ $value }} voters, which is fewer than it had or
          than there are nodes.
      expr: |
        max by (namespace, job) (pyroscope_metastore_raft_voters{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} and ignoring (state) pyroscope_metastore_raft_state{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", state="Leader"})
        < max by (namespace, job) (
          max_over_time(pyroscope_metastore_raft_voters{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[1d])
          or label_replace(count by (namespace, job) (pyroscope_metastore_raft_state{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}), "counted", "nodes", "", "")
        )
      for: 10m
      labels:
        severity: warning
    - alert: HearthMetastoreNodeBehind
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthmetastorenodebehind
        summary: The metastore node {{ $labels.peer }} is more than five minutes behind
          its leader.
      expr: |
        max by (namespace, job, peer) (pyroscope_metastore_raft_peer_match_index{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"})
        < on (namespace, job) group_left max by (namespace, job) (pyroscope_metastore_raft_commit_index{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} offset 5m)
      for: 5m
      labels:
        severity: warning
    - alert: HearthMetastoreAlarm
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthmetastorealarm
        summary: The metastore node {{ $labels.instance }} reports {{ $labels.kind }}.
      expr: |
        pyroscope_metastore_raft_alarms_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} > 0
        unless pyroscope_metastore_raft_alarms_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} == pyroscope_metastore_raft_alarms_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} offset 1h
      labels:
        severity: critical
    - alert: HearthMetastoreDiskSlow
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthmetastorediskslow
        summary: The metastore node {{ $labels.instance }} needed over ten seconds to
          write its log.
      expr: |
        increase(pyroscope_metastore_raft_log_store_write_timeouts_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[15m]) > 0
      labels:
        severity: warning
    - alert: HearthIndexNearLimit
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthindexnearlimit
        summary: The index of the metastore node {{ $labels.instance }} has reached
          {{ $value | humanizePercentage }} of its limit.
      expr: |
        pyroscope_metastore_index_size_bytes{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} / pyroscope_metastore_index_limit_bytes{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} > 0.7
      for: 10m
      labels:
        severity: warning
    - alert: HearthCompactionBehind
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthcompactionbehind
        summary: Segments wait too long for compaction, or a job keeps failing.
      expr: |
        max by (namespace, job) (pyroscope_metastore_compaction_oldest_waiting_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", level="0"}) > 300
        or max by (namespace, job) (pyroscope_metastore_compaction_scheduler_queue_jobs{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", status="set_aside"}) > 0
      for: 15m
      labels:
        severity: warning
    - alert: HearthBlocksQuarantined
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthblocksquarantined
        summary: '{{ $value }} blocks are missing or corrupt, and cannot be compacted.'
      expr: |
        max by (namespace, job) (pyroscope_metastore_compaction_quarantined_blocks{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) > 0
      for: 5m
      labels:
        severity: warning
    - alert: HearthCleanupHeld
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthcleanupheld
        summary: A change of {{ $labels.setting }} will remove or coarsen data within
          a day, unless it is undone.
      expr: |
        max by (namespace, job, setting) (pyroscope_metastore_cleanup_held{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} and on (namespace, job, instance) pyroscope_metastore_raft_state{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", state="Leader"}) > 0
      for: 2m
      labels:
        severity: warning
    - alert: HearthDeletionStuck
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthdeletionstuck
        summary: '{{ $value }} blocks still contain deleted profiles, and their number
          has not fallen for six hours.'
      expr: |
        max by (namespace, job) (pyroscope_metastore_deletion_blocks_current{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) > 0
        unless max by (namespace, job) (pyroscope_metastore_deletion_blocks_current{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) < max by (namespace, job) (pyroscope_metastore_deletion_blocks_current{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"} offset 1h)
      for: 6h
      labels:
        severity: warning
    - alert: HearthOrphanSweepsFailing
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthorphansweepsfailing
        summary: Every search for orphans has failed or been refused for a day.
      expr: |
        sum by (namespace, job) (increase(pyroscope_metastore_index_orphan_sweeps_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", outcome!="complete"}[1d])) >= 2
        and time() - max by (namespace, job) (max_over_time(pyroscope_metastore_index_orphan_sweep_last_success_timestamp_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}[1d])) > 86400
      for: 15m
      labels:
        severity: warning
    - alert: HearthOrphansLeft
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthorphansleft
        summary: '{{ $value }} objects that the index does not know are left in the
          bucket as {{ $labels.reason }}.'
      expr: |
        max by (namespace, job, reason) (pyroscope_metastore_index_orphans_left{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", reason!="unfinished"} and on (namespace, job, instance) pyroscope_metastore_raft_state{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", state="Leader"}) > 0
      for: 7h
      labels:
        severity: warning
    - alert: HearthRecordingRulesBehind
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthrecordingrulesbehind
        summary: Samples of recording rules are {{ $value | humanizeDuration }} overdue.
      expr: |
        min by (namespace, job) (pyroscope_ruler_lag_seconds{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?"}) > 600
      for: 5m
      labels:
        severity: warning
    - alert: HearthRecordedSamplesLost
      annotations:
        runbook_url: https://git.example.com/hearth/docs/operations/runbooks.md#hearthrecordedsampleslost
        summary: Windows of recording rules were skipped as {{ $labels.reason }}.
      expr: |
        sum by (namespace, job, reason) (increase(pyroscope_ruler_missed_windows_total{namespace="hearth", job=~"hearth(-(distributor|segment-writer|metastore|compaction-worker|query-frontend|query-backend))?", reason!="invalid"}[15m])) > 0
      labels:
        severity: warning
---
# Source: hearth/templates/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
    matchExpressions:
      - { key: prometheus.io/service-monitor, operator: NotIn, values: ["false"] }
  endpoints:
    - port: http2
      path: /metrics
      scheme: http
      interval: 15s
      relabelings:
      - replacement: production
        targetLabel: cluster
