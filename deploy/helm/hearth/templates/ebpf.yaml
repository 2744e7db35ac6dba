{{- if .Values.ebpf.enabled }}
{{- $components := include "hearth.components" . | fromYaml }}
{{- $config := include "hearth.ebpfConfig" (list . ($components.all | default $components.distributor)) }}
{{- with include "hearth.ebpfComponent" . | fromYaml }}
{{- $ca := .tls.ca.existingSecret | default $.Values.tls.existingSecret }}
{{- /* The Collector reads its configuration, the token and the authority only when it starts. */}}
{{- $checksums := dict "checksum/config" (sha256sum $config) }}
{{- $secrets := list (dict "secretRef" (dict "name" .token.existingSecret)) (dict "secretRef" (dict "name" $ca)) }}
{{- with include "hearth.secretsChecksum" (list $ (dict "extraEnvFrom" $secrets)) }}{{ $_ := set $checksums "checksum/secrets" . }}{{ end }}
{{- $hostPaths := list "/proc" "/sys/kernel" "/sys/kernel/tracing" "/lib/modules" }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
data:
  collector.yaml: | {{- $config | nindent 4 }}
{{- include "hearth.podReader" (list $ (list "") .) }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
spec:
  {{- /* A profiler that cannot start exits within seconds, which must stop a rollout. */}}
  minReadySeconds: 10
  updateStrategy:
    rollingUpdate: { maxUnavailable: 10% }
  selector:
    matchLabels: {{- include "hearth.selector" (list $ .) | nindent 6 }}
  template:
    metadata:
      labels: {{- include "hearth.componentLabels" (list $ .) | nindent 8 }}
      annotations: {{- merge $checksums (.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "hearth.podReaderName" (list $ .) }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      hostPID: true
      {{- with pick . "imagePullSecrets" "nodeSelector" "priorityClassName" "tolerations" | include "hearth.withoutEmpty" | fromYaml }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
        - name: profiler
          image: {{ include "hearth.image" (list $ .) | quote }}
          imagePullPolicy: {{ .image.pullPolicy }}
          args: [--config=/etc/hearth/config/collector.yaml, --feature-gates=+service.profilesSupport]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            {{- if .token.existingSecret }}
            - name: HEARTH_TOKEN
              valueFrom:
                secretKeyRef: { name: {{ quote .token.existingSecret }}, key: {{ quote .token.key }} }
            {{- end }}
            {{- if $ca }}
            {{- /* Unlike ca_file, this may be empty, as it is if a public authority issued the certificate. */}}
            - { name: SSL_CERT_DIR, value: /etc/hearth/ca }
            {{- end }}
          resources: {{- toYaml (.resources | default dict) | nindent 12 }}
          securityContext: { privileged: true, runAsUser: 0, readOnlyRootFilesystem: true }
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: config, mountPath: /etc/hearth/config }
            {{- range $hostPaths }}
            - { name: host{{ replace "/" "-" . }}, mountPath: {{ . }}, readOnly: true }
            {{- end }}
            {{- if $ca }}
            - { name: ca, mountPath: /etc/hearth/ca, readOnly: true }
            {{- end }}
            {{- if .tls.clientSecret }}
            - { name: client, mountPath: /etc/hearth/client, readOnly: true }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ .name }} } }
        {{- range $hostPaths }}
        - { name: host{{ replace "/" "-" . }}, hostPath: { path: {{ . }} } }
        {{- end }}
        {{- if $ca }}
        - name: ca
          secret:
            secretName: {{ quote $ca }}
            optional: {{ empty .tls.ca.existingSecret }}
            items: [{ key: {{ quote .tls.ca.key }}, path: ca.crt }]
        {{- end }}
        {{- with .tls.clientSecret }}
        - { name: client, secret: { secretName: {{ quote . }} } }
        {{- end }}
{{- end }}
{{- end }}
