{{- if .Values.pyroscope.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "hearth.serviceAccountName" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "hearth.labels" (list .) | nindent 4 }}
  {{- with .Values.pyroscope.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
