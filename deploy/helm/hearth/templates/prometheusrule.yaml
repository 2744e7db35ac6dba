{{- if .Values.prometheusRule.enabled }}
{{- $services := include "hearth.services" . | replace " " "|" }}
{{- $ownPods := printf `namespace="%s", job=~"%s(-(%s))?"` .Release.Namespace (include "hearth.fullname" .) $services }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "hearth.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "hearth.labels" (list . .Values.prometheusRule.labels) | nindent 4 }}
spec: {{- .Files.Get "alerts.yaml" | replace `job=~".*hearth.*"` $ownPods | replace "runbook_url: docs/operations/runbooks.md" (print "runbook_url: " (.Values.prometheusRule.runbookUrl | default "docs/operations/runbooks.md")) | fromYaml | toYaml | nindent 2 }}
{{- end }}
