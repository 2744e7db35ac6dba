{{- /* `helm test` runs the full readiness check, which includes the bucket and the other pods. */}}
{{- $values := .Values.pyroscope }}
{{- $certificate := pick (include "hearth.accessVolumes" (list . (dict "target" "test")) | fromYaml) "hearth-probe" }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "hearth.fullname" . }}-test
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "hearth.labels" (list .) | nindent 4 }}
  annotations:
    helm.sh/hook: test
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {{- toYaml ($values.podSecurityContext | default dict) | nindent 4 }}
  {{- pick $values "dnsPolicy" "imagePullSecrets" "nodeSelector" "tolerations" | include "hearth.withoutEmpty" | nindent 2 }}
  {{- with $certificate }}
  volumes: {{- include "hearth.secretVolumes" . | trim | nindent 4 }}
  {{- end }}
  containers:
    - name: test
      image: {{ include "hearth.image" (list . $values) | quote }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      securityContext: {{- toYaml ($values.securityContext | default dict) | nindent 8 }}
      resources: { requests: { cpu: 50m, memory: 64Mi }, limits: { memory: 256Mi } }
      {{- with $certificate }}
      volumeMounts: {{- include "hearth.secretMounts" . | trim | nindent 8 }}
      {{- end }}
      command: {{ include "hearth.probeCommand" . }}
      args:
        {{- range include "hearth.components" . | fromYaml }}
        {{- if or .replicaCount .autoscaling.enabled }}
        - {{ include "hearth.url" (list $ .) }}/ready
        {{- end }}
        {{- end }}
