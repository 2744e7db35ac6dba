# Generated from the chart and gateway.yaml by `npm run generate -- chart`. Do not edit.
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
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "hearth"
              app.kubernetes.io/instance: "hearth"
    - ports:
        - port: 4040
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
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "hearth"
              app.kubernetes.io/instance: "hearth"
    - ports:
        - port: 4040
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
    query_backend:
      worker_threads: 0
    query_frontend:
      merge_workers: 0
    segment_writer:
      build_threads: 0
    server:
      http_listen_address: ""
      http_path_prefix: /profiles
      trusted_hosts:
      - grafana.example.com
      - example.com
    storage:
      backend: gcs
      gcs:
        bucket_name: hearth-profiles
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
    overrides: {}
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
        checksum/config: 2bc4c4ccbbf92c95050c84e7cc996f601e5ade9f03a0f85861c8f0093cbc92dd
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
              path: /profiles/live
              port: http2
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /profiles/ready?scope=process
              port: http2
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /profiles/live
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
  replicas: 3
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
        checksum/config: 2bc4c4ccbbf92c95050c84e7cc996f601e5ade9f03a0f85861c8f0093cbc92dd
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
            - "-metastore.raft.bind-address=:9099"
            - "-metastore.raft.bootstrap-peers=hearth-0.hearth-headless.hearth.svc.cluster.local.:9099,hearth-1.hearth-headless.hearth.svc.cluster.local.:9099,hearth-2.hearth-headless.hearth.svc.cluster.local.:9099"
            - "-metastore.raft.dir=/data/.metastore/raft"
            - "-metastore.raft.server-id=$(POD_NAME).hearth-headless.hearth.svc.cluster.local.:9099"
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
              path: /profiles/live
              port: http2
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /profiles/ready?scope=process
              port: http2
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /profiles/live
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
        annotations:
          backup: daily
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources: { requests: { storage: "20Gi" } }
        storageClassName: "fast"
---
# Source: hearth/templates/httproute.yaml
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  parentRefs:
    - name: public
      namespace: gateways
      sectionName: https
  hostnames:
    - example.com
    - '*.example.org'
  rules:
    - backendRefs: [{ name: hearth, port: 4040 }]
      matches:
        - path: { type: PathPrefix, value: /profiles/push.v1.PusherService }
        - path: { type: PathPrefix, value: /profiles/ingest }
        - path: { type: PathPrefix, value: /profiles/pyroscope/ingest }
        - path: { type: PathPrefix, value: /profiles/v1development/profiles }
        - path: { type: PathPrefix, value: /profiles/opentelemetry.proto.collector.profiles.v1development.ProfilesService }
        - path: { type: PathPrefix, value: /profiles/debuginfo.v1alpha1.DebuginfoService }
      timeouts:
        request: 60s
    - backendRefs: [{ name: hearth, port: 4040 }]
      matches:
        - path: { type: PathPrefix, value: /profiles/querier.v1.QuerierService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.AnalysisService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.BinariesService }
        - path: { type: PathPrefix, value: /profiles/capabilities.v1.FeatureFlagsService }
        - path: { type: PathPrefix, value: /profiles/settings.v1.SettingsService }
        - path: { type: PathPrefix, value: /profiles/settings.v1.RecordingRulesService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.RulerService }
        - path: { type: PathPrefix, value: /profiles/api/v1/rules }
        - path: { type: PathPrefix, value: /profiles/adhocprofiles.v1.AdHocProfileService }
        - path: { type: PathPrefix, value: /profiles/vcs.v1.VCSService }
        - path: { type: PathPrefix, value: /profiles/version.v1.Version }
        - path: { type: PathPrefix, value: /profiles/hearth.deletion.v1.ProfileDeletionService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.ArrivalsService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.LimitsService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.ScrapeService }
        - path: { type: PathPrefix, value: /profiles/hearth.v1.ClusterService }
        - path: { type: PathPrefix, value: /profiles/grpc.health.v1.Health }
        - path: { type: PathPrefix, value: /profiles/ }
      timeouts:
        request: 60s
