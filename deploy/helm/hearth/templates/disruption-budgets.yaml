{{- range include "hearth.components" . | fromYaml }}
{{- if .podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
spec:
  {{- if kindIs "invalid" .podDisruptionBudget.minAvailable }}
  maxUnavailable: {{ .podDisruptionBudget.maxUnavailable }}
  {{- else }}
  minAvailable: {{ .podDisruptionBudget.minAvailable }}
  {{- end }}
  selector:
    matchLabels: {{- include "hearth.selector" (list $ .) | nindent 6 }}
{{- end }}
{{- end }}
