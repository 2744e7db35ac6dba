{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- range $target, $_ := include "hearth.components" . | fromYaml }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "hearth.selector" (list $ .) | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.egress }}, Egress{{ end }}]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "hearth.releaseSelector" $ | nindent 14 }}
    - ports:
        - port: {{ .service.port }}
        {{- range .service.extraPorts }}
        - { port: {{ .targetPort | default .port }}, protocol: {{ .protocol | default "TCP" }} }
        {{- end }}
      {{- with $policy.clients }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- with and $policy.adminClients (include "hearth.adminPort" (list $ .)) }}
    - ports: [{ port: {{ . }} }]
      from: {{- toYaml $policy.adminClients | nindent 8 }}
    {{- end }}
    {{- with $policy.extraIngress }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with $policy.egress }}
  egress:
    - to:
        - podSelector:
            matchLabels: {{- include "hearth.releaseSelector" $ | nindent 14 }}
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- toYaml . | nindent 4 }}
    {{- with and (eq $target "scraper") $policy.scraperEgress }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- if and $policy.alertmanagers (has $target (list "all" "query-frontend")) }}
    - to: {{- toYaml $policy.alertmanagers | nindent 8 }}
    {{- end }}
    {{- if and $policy.remoteWriteReceivers (has $target (list "all" "query-frontend")) }}
    - to: {{- toYaml $policy.remoteWriteReceivers | nindent 8 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
