{{- with include "hearth.problems" . }}
{{- fail (print "\n\nHearth cannot be installed with these values:" (splitList "\n" . | uniq | join "\n")) }}
{{- end }}
{{- /* This comes last, so that nobody stops a metastore for values that cannot work. */}}
{{- with include "hearth.indexMove" . }}{{ fail (print "\n\n" .) }}{{ end }}
{{- range include "hearth.components" . | fromYaml }}
---
apiVersion: apps/v1
kind: {{ .kind }}
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
spec:
  {{- if not .autoscaling.enabled }}
  replicas: {{ .replicaCount }}
  {{- end }}
  minReadySeconds: {{ .minReadySeconds }}
  selector:
    matchLabels: {{- include "hearth.selector" (list $ .) | nindent 6 }}
  {{- if eq .kind "StatefulSet" }}
  serviceName: {{ .name }}-headless
  {{- /* No metastore node is ready before a majority runs, so they must start together. */}}
  podManagementPolicy: Parallel
  {{- else }}
  strategy:
    rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 }
  {{- end }}
  template: {{- include "hearth.podTemplate" (list $ .) | nindent 4 }}
  {{- $hasClaim := and .hasIndex .persistence.enabled (not .persistence.existingClaim) }}
  {{- if or $hasClaim .persistence.extraVolumeClaimTemplates }}
  volumeClaimTemplates:
    {{- if $hasClaim }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {{- include "hearth.withoutEmpty" (dict "name" "data" "annotations" .persistence.annotations) | nindent 8 }}
      spec:
        accessModes: {{ toJson .persistence.accessModes }}
        resources: { requests: { storage: {{ quote .persistence.size }} } }
        {{- if kindIs "string" .persistence.storageClassName }}
        storageClassName: {{ quote .persistence.storageClassName }}
        {{- end }}
        {{- if .persistence.selector }}
        selector: {{ toJson .persistence.selector }}
        {{- else if .persistence.selectorLabels }}
        selector: { matchLabels: {{ toJson .persistence.selectorLabels }} }
        {{- end }}
    {{- end }}
    {{- with .persistence.extraVolumeClaimTemplates }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- end }}
{{- end }}
