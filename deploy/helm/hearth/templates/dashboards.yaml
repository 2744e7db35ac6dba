{{- with .Values.dashboards }}
{{- if .enabled }}
{{- $settings := . }}
{{- $selected := list (.namespace | default $.Release.Namespace) }}
{{- range $path, $_ := $.Files.Glob "dashboards/*.json" }}
{{- $dashboard := $.Files.Get $path | mustFromJson }}
{{- range $dashboard.templating.list }}
{{- if eq .name "namespace" }}{{ $_ := set . "current" (dict "text" $selected "value" $selected) }}{{ end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hearth.fullname" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $settings.configMapNamespace | default $.Release.Namespace | quote }}
  labels: {{- include "hearth.labels" (list $ (dict "grafana_dashboard" "1") $settings.labels) | nindent 4 }}
  {{- with $settings.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- /* The sidecar writes the dashboards of all applications into one folder, under these keys. */}}
  {{ $dashboard.uid }}.json: {{ toRawJson $dashboard | quote }}
{{- end }}
{{- end }}
{{- end }}
