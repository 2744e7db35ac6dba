# Generated from the chart and secured.yaml by `npm run generate -- chart`. Do not edit.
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
  name: hearth-ebpf
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: ebpf
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: ebpf
  policyTypes: [Ingress]
  ingress: []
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
# Source: hearth/templates/ebpf.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hearth-ebpf
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: ebpf
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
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
      trusted_hosts:
      - profiles.example.com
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
# Source: hearth/templates/ebpf.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: hearth-ebpf
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: ebpf
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
data:
  collector.yaml: |
    exporters:
      otlp_http:
        endpoint: https://hearth.hearth.svc:4040
        headers:
          Authorization: Bearer ${env:HEARTH_TOKEN}
        tls:
          cert_file: /etc/hearth/client/tls.crt
          key_file: /etc/hearth/client/tls.key
          reload_interval: 1m
          server_name_override: profiles.example.com
    processors:
      k8s_attributes:
        extract:
          annotations:
          - from: pod
            key: resource.opentelemetry.io/service.name
            tag_name: service.name
          - from: pod
            key: resource.opentelemetry.io/service.version
            tag_name: service.version
          - from: pod
            key: resource.opentelemetry.io/deployment.environment.name
            tag_name: deployment.environment.name
          - from: pod
            key: kubectl.kubernetes.io/default-container
            tag_name: k8s.pod.default_container
          metadata:
          - k8s.namespace.name
          - k8s.pod.name
          - k8s.container.name
          - k8s.node.name
          - k8s.deployment.name
          - k8s.statefulset.name
          - k8s.daemonset.name
          - k8s.cronjob.name
          - k8s.job.name
          - k8s.replicaset.name
          - container.image.name
          - container.image.tags
          - container.image.repo_digests
          - service.version
        filter:
          node_from_env_var: NODE_NAME
        pod_association:
        - sources:
          - from: resource_attribute
            name: container.id
        wait_for_metadata: true
        wait_for_metadata_timeout: 1m
      resource:
        attributes:
        - action: insert
          key: k8s.node.name
          value: ${env:NODE_NAME}
      resource/claims:
        attributes:
        - action: delete
          pattern: ^(k8s[._]|kubernetes_|(namespace|pod|pod_name|container)$)
    receivers:
      profiling: {}
    service:
      pipelines:
        profiles:
          exporters:
          - otlp_http
          processors:
          - resource/claims
          - k8s_attributes
          - resource
          receivers:
          - profiling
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
      - namespaces:
          names:
          - shop
        role: pod
      pod_annotations: true
      relabel_configs:
      - action: labeldrop
        regex: pod_template_hash
      scrape_interval: 15s
      tenant: anonymous
    - job_name: machines
      static_configs:
      - targets:
        - 10.0.0.1:6060
---
# Source: hearth/templates/ebpf.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: hearth-ebpf.hearth
  labels:
    app.kubernetes.io/component: ebpf
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, watch] }
---
# Source: hearth/templates/ebpf.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: hearth-ebpf.hearth
  labels:
    app.kubernetes.io/component: ebpf
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: hearth-ebpf.hearth }
subjects:
  - { kind: ServiceAccount, name: hearth-ebpf, namespace: "hearth" }
---
# Source: hearth/templates/scraper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: hearth-scraper.hearth
  namespace: "shop"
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
kind: RoleBinding
metadata:
  name: hearth-scraper.hearth
  namespace: "shop"
  labels:
    app.kubernetes.io/component: scraper
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: hearth-scraper.hearth }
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
      appProtocol: https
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
    - { name: http2, port: 4040, appProtocol: https }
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
      appProtocol: https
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
    - { name: http2, port: 4040, appProtocol: https }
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
      appProtocol: https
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
      appProtocol: https
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-read
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
spec:
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - { name: http2, port: 80, targetPort: http2, appProtocol: https }
---
# Source: hearth/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearth-write
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
    prometheus.io/service-monitor: "false"
spec:
  selector:
    app.kubernetes.io/name: "hearth"
    app.kubernetes.io/instance: "hearth"
    app.kubernetes.io/component: all
  ports:
    - { name: http2, port: 80, targetPort: http2, appProtocol: https }
---
# Source: hearth/templates/ebpf.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: hearth-ebpf
  namespace: "hearth"
  labels:
    app.kubernetes.io/component: ebpf
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
spec:
  minReadySeconds: 10
  updateStrategy:
    rollingUpdate: { maxUnavailable: 10% }
  selector:
    matchLabels:
      app.kubernetes.io/name: "hearth"
      app.kubernetes.io/instance: "hearth"
      app.kubernetes.io/component: ebpf
  template:
    metadata:
      labels:
        app.kubernetes.io/component: ebpf
        app.kubernetes.io/instance: hearth
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: hearth
        app.kubernetes.io/version: 0.1.0
      annotations:
        checksum/config: ca56f523830d1470c6e459e12b3e0b226fadc5fc08e00ed3fd20f749dd501825
    spec:
      serviceAccountName: hearth-ebpf
      automountServiceAccountToken: true
      enableServiceLinks: false
      hostPID: true
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - operator: Exists
      containers:
        - name: profiler
          image: "docker.io/otel/opentelemetry-collector-ebpf-profiler:0.165.0"
          imagePullPolicy: IfNotPresent
          args: [--config=/etc/hearth/config/collector.yaml, --feature-gates=+service.profilesSupport]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - name: HEARTH_TOKEN
              valueFrom:
                secretKeyRef: { name: "profiler-token", key: "token" }
            - { name: SSL_CERT_DIR, value: /etc/hearth/ca }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 50m
              memory: 256Mi
          securityContext: { privileged: true, runAsUser: 0, readOnlyRootFilesystem: true }
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: config, mountPath: /etc/hearth/config }
            - { name: host-proc, mountPath: /proc, readOnly: true }
            - { name: host-sys-kernel, mountPath: /sys/kernel, readOnly: true }
            - { name: host-sys-kernel-tracing, mountPath: /sys/kernel/tracing, readOnly: true }
            - { name: host-lib-modules, mountPath: /lib/modules, readOnly: true }
            - { name: ca, mountPath: /etc/hearth/ca, readOnly: true }
            - { name: client, mountPath: /etc/hearth/client, readOnly: true }
      volumes:
        - { name: config, configMap: { name: hearth-ebpf } }
        - { name: host-proc, hostPath: { path: /proc } }
        - { name: host-sys-kernel, hostPath: { path: /sys/kernel } }
        - { name: host-sys-kernel-tracing, hostPath: { path: /sys/kernel/tracing } }
        - { name: host-lib-modules, hostPath: { path: /lib/modules } }
        - name: ca
          secret:
            secretName: "hearth-tls"
            optional: true
            items: [{ key: "ca.crt", path: ca.crt }]
        - { name: client, secret: { secretName: "profiler-tls" } }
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
        checksum/config: 4723105d46aa3640c1ec09b2bed71f5ac75b07ecf87b930bbc6dbf16467cb080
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
            - "-auth.file=/etc/hearth/auth/auth.yaml"
            - "-auth.secret-file=/etc/hearth/shared/secret"
            - "-distributor.address=dns:///hearth-headless.hearth.svc.cluster.local.:9095"
            - "-runtime-config.file=/etc/hearth/overrides/overrides.yaml"
            - "-scrape.config-file=/etc/hearth/scrape/scrape.yaml"
            - "-scraper.address=dns:///hearth-scraper-headless.hearth.svc.cluster.local.:9095"
            - "-server.grpc-listen-port=9095"
            - "-server.http-listen-port=4040"
            - "-server.http-tls-ca-path=/etc/hearth/client-ca/ca.crt"
            - "-server.http-tls-cert-path=/etc/hearth/tls/tls.crt"
            - "-server.http-tls-client-auth=VerifyClientCertIfGiven"
            - "-server.http-tls-key-path=/etc/hearth/tls/tls.key"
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
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /ready?scope=process
              port: http2
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /live
              port: http2
              scheme: HTTPS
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
            - { name: hearth-auth, mountPath: /etc/hearth/auth, readOnly: true }
            - { name: hearth-client-ca, mountPath: /etc/hearth/client-ca, readOnly: true }
            - { name: hearth-shared, mountPath: /etc/hearth/shared, readOnly: true }
            - { name: hearth-tls, mountPath: /etc/hearth/tls, readOnly: true }
      volumes:
        - { name: config, configMap: { name: hearth-config } }
        - { name: overrides, configMap: { name: hearth-overrides-config } }
        - { name: hearth-scrape, configMap: { name: hearth-scraper } }
        - { name: hearth-tmp, emptyDir: {} }
        - { name: data, emptyDir: {} }
        - name: hearth-auth
          secret:
            secretName: "hearth-auth"
            items:
              - { key: "auth.yaml", path: auth.yaml }
        - name: hearth-client-ca
          secret:
            secretName: "company-ca"
            items:
              - { key: "ca.crt", path: ca.crt }
        - name: hearth-shared
          secret:
            secretName: "hearth-auth"
            items:
              - { key: "shared-secret", path: secret }
        - name: hearth-tls
          secret:
            secretName: "hearth-tls"
            items:
              - { key: "tls.crt", path: tls.crt }
              - { key: "tls.key", path: tls.key }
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
        checksum/config: 4723105d46aa3640c1ec09b2bed71f5ac75b07ecf87b930bbc6dbf16467cb080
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
            - "-auth.file=/etc/hearth/auth/auth.yaml"
            - "-auth.oidc.client-id=hearth"
            - "-auth.oidc.client-secret-file=/etc/hearth/oidc/client-secret"
            - "-auth.oidc.groups-claim=groups"
            - "-auth.oidc.issuer-url=https://login.example.com"
            - "-auth.oidc.redirect-url=https://profiles.example.com/oidc-callback"
            - "-auth.oidc.scopes=email,profile"
            - "-auth.secret-file=/etc/hearth/shared/secret"
            - "-distributor.address=dns:///hearth-headless.hearth.svc.cluster.local.:9095"
            - "-metastore.min-ready-duration=0s"
            - "-metastore.raft.bind-address=:9099"
            - "-metastore.raft.bootstrap-peers=hearth-0.hearth-headless.hearth.svc.cluster.local.:9099"
            - "-metastore.raft.dir=/data/.metastore/raft"
            - "-metastore.raft.server-id=$(POD_NAME).hearth-headless.hearth.svc.cluster.local.:9099"
            - "-runtime-config.file=/etc/hearth/overrides/overrides.yaml"
            - "-scraper.address=dns:///hearth-scraper-headless.hearth.svc.cluster.local.:9095"
            - "-server.grpc-listen-port=9095"
            - "-server.http-listen-port=4040"
            - "-server.http-tls-ca-path=/etc/hearth/client-ca/ca.crt"
            - "-server.http-tls-cert-path=/etc/hearth/tls/tls.crt"
            - "-server.http-tls-client-auth=VerifyClientCertIfGiven"
            - "-server.http-tls-key-path=/etc/hearth/tls/tls.key"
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
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /ready?scope=process
              port: http2
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /live
              port: http2
              scheme: HTTPS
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
            - { name: hearth-auth, mountPath: /etc/hearth/auth, readOnly: true }
            - { name: hearth-client-ca, mountPath: /etc/hearth/client-ca, readOnly: true }
            - { name: hearth-oidc, mountPath: /etc/hearth/oidc, readOnly: true }
            - { name: hearth-shared, mountPath: /etc/hearth/shared, readOnly: true }
            - { name: hearth-tls, mountPath: /etc/hearth/tls, readOnly: true }
      volumes:
        - { name: config, configMap: { name: hearth-config } }
        - { name: overrides, configMap: { name: hearth-overrides-config } }
        - { name: hearth-tmp, emptyDir: {} }
        - name: hearth-auth
          secret:
            secretName: "hearth-auth"
            items:
              - { key: "auth.yaml", path: auth.yaml }
        - name: hearth-client-ca
          secret:
            secretName: "company-ca"
            items:
              - { key: "ca.crt", path: ca.crt }
        - name: hearth-oidc
          secret:
            secretName: "hearth-oidc"
            items:
              - { key: "client-secret", path: client-secret }
        - name: hearth-shared
          secret:
            secretName: "hearth-auth"
            items:
              - { key: "shared-secret", path: secret }
        - name: hearth-tls
          secret:
            secretName: "hearth-tls"
            items:
              - { key: "tls.crt", path: tls.crt }
              - { key: "tls.key", path: tls.key }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources: { requests: { storage: "10Gi" } }
---
# Source: hearth/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hearth
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
    nginx.ingress.kubernetes.io/proxy-body-size: 1g
spec:
  tls:
    - hosts:
      - profiles.example.com
      secretName: hearth-tls
  rules:
    - host: "profiles.example.com"
      http:
        paths:
          - path: /ingest
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /pyroscope/ingest
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /v1development/profiles
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /api/v1/rules
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
---
# Source: hearth/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hearth-grpc
  namespace: "hearth"
  labels:
    app.kubernetes.io/instance: hearth
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: hearth
    app.kubernetes.io/version: 0.1.0
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: GRPCS
    nginx.ingress.kubernetes.io/proxy-body-size: 1g
spec:
  tls:
    - hosts:
      - profiles.example.com
      secretName: hearth-tls
  rules:
    - host: "profiles.example.com"
      http:
        paths:
          - path: /push.v1.PusherService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /opentelemetry.proto.collector.profiles.v1development.ProfilesService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /debuginfo.v1alpha1.DebuginfoService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /querier.v1.QuerierService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.AnalysisService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.BinariesService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /capabilities.v1.FeatureFlagsService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /settings.v1.SettingsService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /settings.v1.RecordingRulesService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.RulerService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /adhocprofiles.v1.AdHocProfileService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /vcs.v1.VCSService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /version.v1.Version
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.deletion.v1.ProfileDeletionService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.ArrivalsService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.LimitsService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.ScrapeService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /hearth.v1.ClusterService
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
          - path: /grpc.health.v1.Health
            pathType: ImplementationSpecific
            backend: { service: { name: hearth, port: { number: 4040 } } }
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
      scheme: https
      authorization:
        credentials: { name: "prometheus-token", key: "token" }
      tlsConfig:
        serverName: profiles.example.com
