{{- with .Values.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "hearth.fullname" $ }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "hearth.labels" (list $ .labels) | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    matchLabels: {{- include "hearth.releaseSelector" $ | nindent 6 }}
    matchExpressions:
      - { key: prometheus.io/service-monitor, operator: NotIn, values: ["false"] }
      {{- with .matchExpressions }}{{ toYaml . | nindent 6 }}{{ end }}
  {{- with .namespaceSelector }}
  namespaceSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .targetLabels }}
  targetLabels: {{- toYaml . | nindent 4 }}
  {{- end }}
  endpoints:
    {{- if include "hearth.adminPort" (list $ $.Values.pyroscope) }}
    {{- /* Only the pods list this port, because a Service may be a public load balancer. */}}
    - targetPort: admin
      path: /metrics
    {{- else }}
    - port: {{ $.Values.pyroscope.service.port_name }}
      path: {{ include "hearth.pathPrefix" (list $ $.Values.pyroscope) }}/metrics
    {{- end }}
      scheme: {{ include "hearth.hasTls" (list $ $.Values.pyroscope) | empty | ternary .scheme "https" }}
      {{- if .token.existingSecret }}
      authorization:
        credentials: { name: {{ quote .token.existingSecret }}, key: {{ quote .token.key }} }
      {{- end }}
      {{- with pick . "interval" "scrapeTimeout" "relabelings" "metricRelabelings" "tlsConfig" | include "hearth.withoutEmpty" | fromYaml }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
{{- end }}
{{- end }}
