{{- $route := .Values.httpRoute }}
{{- if $route.enabled }}
{{- $components := include "hearth.components" . | fromYaml }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ include "hearth.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "hearth.labels" (list . $route.labels) | nindent 4 }}
  {{- with $route.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs:
    - {{ include "hearth.withoutEmpty" $route.gateway | indent 6 | trim }}
  {{- with $route.hostnames }}
  hostnames: {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range $target := list "distributor" "query-frontend" }}
    {{- $component := $components.all | default (get $components $target) }}
    - backendRefs: [{ name: {{ $component.name }}, port: {{ $component.service.port }} }]
      matches:
        {{- range ($.Files.Get "routes.yaml" | fromYaml).routes }}
        {{- if eq .service $target }}
        - path: { type: PathPrefix, value: {{ include "hearth.pathPrefix" (list $ $component) }}{{ .path }} }
        {{- end }}
        {{- end }}
      {{- with $route.timeouts }}
      timeouts: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
