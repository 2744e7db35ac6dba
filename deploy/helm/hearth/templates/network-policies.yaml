{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- $components := include "hearth.components" . | fromYaml }}
{{- if .Values.ebpf.enabled }}{{ $_ := set $components "ebpf" (include "hearth.ebpfComponent" . | fromYaml) }}{{ end }}
{{- range $target, $_ := $components }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "hearth.selector" (list $ .) | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.egress }}, Egress{{ end }}]
  {{- if eq $target "ebpf" }}
  ingress: {{ toJson ($policy.extraIngress | default list) }}
  {{- else }}
  ingress:
    {{- /* This also admits the eBPF profiler, whatever networkPolicy.clients says. */}}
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
  {{- end }}
  {{- with $policy.egress }}
  egress:
    - to:
        - podSelector:
            matchLabels: {{- include "hearth.releaseSelector" $ | nindent 14 }}
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- toYaml . | nindent 4 }}
    {{- with and (has $target (list "scraper" "ebpf")) $policy.scraperEgress }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- if and $policy.alertmanagers (has $target (list "all" "query-frontend")) }}
    - to: {{- toYaml $policy.alertmanagers | nindent 8 }}
    {{- end }}
    {{- if and $policy.remoteWriteReceivers (has $target (list "all" "query-frontend")) }}
    - to: {{- toYaml $policy.remoteWriteReceivers | nindent 8 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
