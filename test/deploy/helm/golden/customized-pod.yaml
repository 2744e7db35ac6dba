# Generated from the chart and customized-pod.yaml by `npm run generate -- chart`. Do not edit.
---
# Source: hearth/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: a-name-that-is-much-too-lon-cb658e
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
        - port: 8080
        - { port: 8443, protocol: TCP }
---
# Source: hearth/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: a-name-that-is-much-too-lon-cb658e-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
        - port: 8080
        - { port: 8443, protocol: TCP }
---
# Source: hearth/templates/disruption-budgets.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: a-name-that-is-much-too-lon-cb658e
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
  name: a-name-that-is-much-too-lon-cb658e-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
  name: a-name-that-is-much-too-lon-cb658e-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
---
# Source: hearth/templates/configmaps.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: a-name-that-is-much-too-lon-cb658e-config
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
---
# Source: hearth/templates/configmaps.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: a-name-that-is-much-too-lon-cb658e-overrides-config
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
data:
  overrides.yaml: |
    overrides: {}
---
# Source: hearth/templates/extra-objects.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: 'hearth-extra'
---
# Source: hearth/templates/scraper.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: a-name-that-is-much-too-lon-cb658e-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
  name: a-name-that-is-much-too-lon-cb658e-scraper.hearth
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, watch] }
---
# Source: hearth/templates/scraper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: a-name-that-is-much-too-lon-cb658e-scraper.hearth
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: a-name-that-is-much-too-lon-cb658e-scraper.hearth }
subjects:
  - { kind: ServiceAccount, name: a-name-that-is-much-too-lon-cb658e-scraper, namespace: "hearth" }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: a-name-that-is-much-too-lon-cb658e
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
  annotations:
    example.com/internal: "true"
spec:
  type: LoadBalancer
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - name: http2
      port: 8080
      targetPort: http2
      appProtocol: kubernetes.io/h2c
    - name: login
      port: 443
      targetPort: 8443
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: a-name-that-is-much-too-lon-cb658e-headless
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
    team: platform
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - { name: http2, port: 8080 }
    - { name: grpc, port: 9095, appProtocol: tcp }
    - { name: raft, port: 9099, appProtocol: tcp }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: a-name-that-is-much-too-lon-cb658e-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
  annotations:
    example.com/internal: "true"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: scraper
  ports:
    - name: http2
      port: 8080
      targetPort: http2
      appProtocol: kubernetes.io/h2c
    - name: login
      port: 443
      targetPort: 8443
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: a-name-that-is-much-too-lon-cb658e-scraper-headless
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
    team: platform
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: scraper
  ports:
    - { name: http2, port: 8080 }
    - { name: grpc, port: 9095, appProtocol: tcp }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: a-name-that-is-much-too-lon-cb658e-distributor
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
    team: platform
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - name: http2
      port: 8080
      targetPort: http2
      appProtocol: kubernetes.io/h2c
    - name: login
      port: 443
      targetPort: 8443
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: a-name-that-is-much-too-lon-cb658e-query-frontend
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
    team: platform
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - name: http2
      port: 8080
      targetPort: http2
      appProtocol: kubernetes.io/h2c
    - name: login
      port: 443
      targetPort: 8443
---
# Source: hearth/templates/workloads.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: a-name-that-is-much-too-lon-cb658e-scraper
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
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
        team: platform
      annotations:
        checksum/config: 82ee540e75b9207e55ff4589d7928c4e3c3bed7e31f9298a0d07912812defbb5
        example.com/owner: platform
    spec:
      serviceAccountName: a-name-that-is-much-too-lon-cb658e-scraper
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
      imagePullSecrets:
      - name: registry
      initContainers:
      - image: prepare:1
        name: prepare
      nodeSelector:
        kubernetes.io/arch: arm64
      priorityClassName: high
      tolerations:
      - key: dedicated
        operator: Exists
      affinity:
        podAntiAffinity: {}
      containers:
        - name: scraper
          image: "registry.example.com/tools/hearth:20260101"
          imagePullPolicy: IfNotPresent
          args:
            - "-distributor.address=dns:///a-name-that-is-much-too-lon-cb658e-headless.hearth.svc.example.internal.:9095"
            - "-metastore.min-ready-duration=1s"
            - "-query-backend.cache-size=1073741824"
            - "-runtime-config.file=/etc/hearth/overrides/overrides.yaml"
            - "-scrape.config-file=/etc/hearth/scrape/scrape.yaml"
            - "-scraper.address=dns:///a-name-that-is-much-too-lon-cb658e-scraper-headless.hearth.svc.example.internal.:9095"
            - "-server.grpc-listen-port=9095"
            - "-server.http-listen-port=8080"
            - "-target=scraper"
            - "-tracing.enabled=false"
          env:
            - { name: HEARTH_CONFIG_FILE, value: /etc/hearth/config/config.yaml }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  key: secret
                  name: s3
            - { name: "HEARTH_LOG_FORMAT", value: "json" }
            - { name: "UV_THREADPOOL_SIZE", value: "16" }
          ports:
            - { name: http2, containerPort: 8080 }
            - { name: grpc, containerPort: 9095 }
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /ready?scope=process
              port: http2
              scheme: HTTP
            initialDelaySeconds: 3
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
            - { name: data, mountPath: /data, subPath: "hearth" }
            - mountPath: /tmp
              name: tmp
        - image: login:1
          name: login
      volumes:
        - { name: config, configMap: { name: a-name-that-is-much-too-lon-cb658e-config } }
        - { name: overrides, configMap: { name: a-name-that-is-much-too-lon-cb658e-overrides-config } }
        - { name: hearth-scrape, configMap: { name: a-name-that-is-much-too-lon-cb658e-scraper } }
        - { name: hearth-tmp, emptyDir: {} }
        - { name: data, emptyDir: {} }
        - emptyDir:
            sizeLimit: 5Gi
          name: tmp
---
# Source: hearth/templates/workloads.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: a-name-that-is-much-too-lon-cb658e
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: all
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    team: platform
spec:
  replicas: 1
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: all
  serviceName: a-name-that-is-much-too-lon-cb658e-headless
  podManagementPolicy: Parallel
  template:
    metadata:
      labels:
        app.kubernetes.io/component: all
        app.kubernetes.io/instance: hearth
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: hearth
        app.kubernetes.io/version: 0.1.0
        team: platform
      annotations:
        checksum/config: 82ee540e75b9207e55ff4589d7928c4e3c3bed7e31f9298a0d07912812defbb5
        example.com/owner: platform
    spec:
      serviceAccountName: existing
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
      imagePullSecrets:
      - name: registry
      initContainers:
      - image: prepare:1
        name: prepare
      nodeSelector:
        kubernetes.io/arch: arm64
      priorityClassName: high
      tolerations:
      - key: dedicated
        operator: Exists
      affinity:
        podAntiAffinity: {}
      containers:
        - name: hearth
          image: "registry.example.com/tools/hearth:20260101"
          imagePullPolicy: IfNotPresent
          args:
            - "-distributor.address=dns:///a-name-that-is-much-too-lon-cb658e-headless.hearth.svc.example.internal.:9095"
            - "-metastore.min-ready-duration=1s"
            - "-metastore.raft.bind-address=:9099"
            - "-metastore.raft.bootstrap-peers=a-name-that-is-much-too-lon-cb658e-0.a-name-that-is-much-too-lon-cb658e-headless.hearth.svc.example.internal.:9099"
            - "-metastore.raft.dir=/data/.metastore/raft"
            - "-metastore.raft.server-id=$(POD_NAME).a-name-that-is-much-too-lon-cb658e-headless.hearth.svc.example.internal.:9099"
            - "-query-backend.cache-size=1073741824"
            - "-runtime-config.file=/etc/hearth/overrides/overrides.yaml"
            - "-scraper.address=dns:///a-name-that-is-much-too-lon-cb658e-scraper-headless.hearth.svc.example.internal.:9095"
            - "-server.grpc-listen-port=9095"
            - "-server.http-listen-port=8080"
            - "-target=all"
            - "-tracing.enabled=false"
          env:
            - { name: HEARTH_CONFIG_FILE, value: /etc/hearth/config/config.yaml }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  key: secret
                  name: s3
            - { name: "HEARTH_LOG_FORMAT", value: "json" }
            - { name: "UV_THREADPOOL_SIZE", value: "16" }
          ports:
            - { name: http2, containerPort: 8080 }
            - { name: grpc, containerPort: 9095 }
            - { name: raft, containerPort: 9099 }
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /ready?scope=process
              port: http2
              scheme: HTTP
            initialDelaySeconds: 3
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
            - { name: data, mountPath: /data, subPath: "hearth" }
            - mountPath: /tmp
              name: tmp
        - image: login:1
          name: login
      volumes:
        - { name: config, configMap: { name: a-name-that-is-much-too-lon-cb658e-config } }
        - { name: overrides, configMap: { name: a-name-that-is-much-too-lon-cb658e-overrides-config } }
        - { name: hearth-tmp, emptyDir: {} }
        - { name: data, persistentVolumeClaim: { claimName: profiles } }
        - emptyDir:
            sizeLimit: 5Gi
          name: tmp
