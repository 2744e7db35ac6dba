{{- /* `helm test` runs the full readiness check, which includes the bucket and the other pods. */}}
{{- $values := .Values.pyroscope }}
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
  containers:
    - name: test
      image: {{ include "hearth.image" (list . $values) | quote }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      securityContext: {{- toYaml ($values.securityContext | default dict) | nindent 8 }}
      resources: { requests: { cpu: 50m, memory: 64Mi }, limits: { memory: 256Mi } }
      command: [hearth-ready]
      args:
        {{- range include "hearth.components" . | fromYaml }}
        {{- if or .replicaCount .autoscaling.enabled }}
        - {{ include "hearth.url" (list $ .) }}/ready
        {{- end }}
        {{- end }}
