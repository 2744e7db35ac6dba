{{- $ingress := .Values.ingress }}
{{- if $ingress.enabled }}
{{- $components := include "hearth.components" . | fromYaml }}
{{- /* Controllers choose the protocol toward the pods per Ingress, so gRPC needs one of its own. */}}
{{- range $isGrpc := list false true }}
{{- $annotations := $ingress.annotations | default dict | deepCopy }}
{{- if $isGrpc }}
  {{- /* Only one Ingress can own the certificate. */}}
  {{- $annotations = omit $annotations "cert-manager.io/issuer" "cert-manager.io/cluster-issuer" "kubernetes.io/tls-acme" }}
  {{- $annotations = mergeOverwrite $annotations ($ingress.grpcAnnotations | default dict) }}
{{- end }}
{{- if include "hearth.hasTls" (list $ ($components.all | default $components.distributor)) }}
  {{- $key := "nginx.ingress.kubernetes.io/backend-protocol" }}
  {{- $protocol := get $annotations $key | default "HTTP" }}
  {{- if has $protocol (list "HTTP" "GRPC") }}{{ $_ := set $annotations $key (print $protocol "S") }}{{ end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "hearth.fullname" $ }}{{ if $isGrpc }}-grpc{{ end }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "hearth.labels" (list $ $ingress.labels) | nindent 4 }}
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with $ingress.tls }}
  tls: {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range $ingress.hosts | default (list "") }}
    - host: {{ quote . }}
      http:
        paths:
          {{- range ($.Files.Get "routes.yaml" | fromYaml).routes }}
          {{- if eq (.grpc | default false) $isGrpc }}
          {{- $component := $components.all | default (get $components .service) }}
          - path: {{ include "hearth.pathPrefix" (list $ $component) }}{{ .path }}
            pathType: {{ $ingress.pathType }}
            backend: { service: { name: {{ $component.name }}, port: { number: {{ $component.service.port }} } } }
          {{- end }}
          {{- end }}
    {{- end }}
{{- end }}
{{- end }}
