{{- range include "hearth.components" . | fromYaml }}
{{- if .podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
spec:
  maxUnavailable: {{ .podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- include "hearth.selector" (list $ .) | nindent 6 }}
{{- end }}
{{- end }}
