{{- $components := include "hearth.components" . | fromYaml }}
{{- /* Each pod is behind several Services, but must be scraped only once. */}}
{{- $unscraped := dict "prometheus.io/service-monitor" "false" }}
{{- range $components }}
---
apiVersion: v1
kind: Service
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
  {{- with .service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .hasClients | ternary .service.type "ClusterIP" }}
  {{- if .service.publishNotReadyAddresses }}
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{- include "hearth.selector" (list $ .) | nindent 4 }}
  ports:
    - name: {{ .service.port_name }}
      port: {{ .service.port }}
      targetPort: {{ .service.port_name }}
      {{- with .service.appProtocol }}
      appProtocol: {{ . }}
      {{- end }}
    {{- with .service.extraPorts }}{{ toYaml . | nindent 4 }}{{ end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}-headless
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "hearth.labels" (list $ (include "hearth.componentLabels" (list $ .) | fromYaml) $unscraped) | nindent 4 }}
  {{- with .service.headlessAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  {{- if .hasIndex }}
  {{- /* Metastore nodes become ready only after they have found each other. */}}
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{- include "hearth.selector" (list $ .) | nindent 4 }}
  ports:
    - { name: {{ .service.port_name }}, port: {{ .service.port }} }
    - { name: {{ .grpc.port_name }}, port: {{ .grpc.port }}, appProtocol: tcp }
    {{- if .hasIndex }}
    - { name: {{ .metastore.port_name }}, port: {{ .metastore.port }}, appProtocol: tcp }
    {{- end }}
{{- end }}
{{- if .Values.architecture.deployUnifiedServices }}
{{- range $suffix, $target := dict "write" "distributor" "read" "query-frontend" }}
{{- $component := $components.all | default (get $components $target) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $suffix }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "hearth.labels" (list $ $unscraped) | nindent 4 }}
spec:
  selector: {{- include "hearth.selector" (list $ $component) | nindent 4 }}
  ports:
    - { name: {{ $component.service.port_name }}, port: 80, targetPort: {{ $component.service.port_name }} }
{{- end }}
{{- end }}
