apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hearth.fullname" . }}-config
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "hearth.labels" (list .) | nindent 4 }}
data:
  config.yaml: | {{- include "hearth.config" . | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hearth.fullname" . }}-overrides-config
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "hearth.labels" (list .) | nindent 4 }}
data:
  overrides.yaml: | {{- dict "overrides" (.Values.pyroscope.tenantOverrides | default dict) | toYaml | nindent 4 }}
