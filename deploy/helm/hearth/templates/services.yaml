{{- $components := include "hearth.components" . | fromYaml }}
{{- /* Each pod is behind several Services, but must be scraped only once. */}}
{{- $unscraped := dict "prometheus.io/service-monitor" "false" }}
{{- range $components }}
{{ include "hearth.service" (list $ .) }}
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
    - { name: {{ .service.port_name }}, port: {{ .service.port }}{{ if include "hearth.hasTls" (list $ .) }}, appProtocol: https{{ end }} }
    - { name: {{ .grpc.port_name }}, port: {{ .grpc.port }}, appProtocol: tcp }
    {{- if .hasIndex }}
    - { name: {{ .metastore.port_name }}, port: {{ .metastore.port }}, appProtocol: tcp }
    {{- end }}
{{- end }}
{{- /* The names that clients use in one architecture also exist in the other. */}}
{{- range $suffix, $target := dict "" "distributor" "-distributor" "distributor" "-query-frontend" "query-frontend" }}
{{- $component := $components.all | default (get $components $target) | deepCopy }}
{{- $name := print (include "hearth.fullname" $) $suffix }}
{{- if ne $name $component.name }}
{{- /* A second load balancer would cost money, but one that clients already use must stay. */}}
{{- if include "hearth.lookup" (list $ "v1" "Service" $name) | fromJson | dig "spec" "type" "ClusterIP" | eq "ClusterIP" }}
  {{- $_ := set $component.service "type" "ClusterIP" }}
  {{- $_ := unset $component.service "annotations" }}
  {{- $ports := list }}
  {{- range $component.service.extraPorts }}{{ $ports = append $ports (omit . "nodePort") }}{{ end }}
  {{- $_ := set $component.service "extraPorts" $ports }}
{{- end }}
{{- $_ := set $component "name" $name }}
{{- $_ := set $component "extraLabels" (merge (dict) $unscraped ($component.extraLabels | default dict)) }}
{{ include "hearth.service" (list $ $component) }}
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
    - { name: {{ $component.service.port_name }}, port: 80, targetPort: {{ $component.service.port_name }}{{ if include "hearth.hasTls" (list $ $component) }}, appProtocol: https{{ end }} }
{{- end }}
{{- end }}

{{- define "hearth.service" -}}
{{- with last . -}}
---
apiVersion: v1
kind: Service
metadata: {{- include "hearth.componentMetadata" $ | nindent 2 }}
  {{- with .service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .hasClients | ternary .service.type "ClusterIP" }}
  {{- if .service.publishNotReadyAddresses }}
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{- include "hearth.selector" $ | nindent 4 }}
  ports:
    - name: {{ .service.port_name }}
      port: {{ .service.port }}
      targetPort: {{ .service.port_name }}
      {{- $protocol := .service.appProtocol }}
      {{- if and (include "hearth.hasTls" $) (eq $protocol "kubernetes.io/h2c") }}{{ $protocol = "https" }}{{ end }}
      {{- with $protocol }}
      appProtocol: {{ . }}
      {{- end }}
    {{- with .service.extraPorts }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}
