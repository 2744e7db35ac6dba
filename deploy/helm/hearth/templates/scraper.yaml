{{- with (include "hearth.components" . | fromYaml).scraper }}
{{- $values := $.Values.scraper }}
{{- $account := include "hearth.scraperAccountName" $ }}
{{- $labels := include "hearth.componentLabels" (list $ .) }}
{{- $jobs := include "hearth.scrapeJobs" $ }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
data:
  scrape.yaml: | {{- dict "scrape_configs" (fromYamlArray $jobs) | toYaml | nindent 4 }}
{{- if $values.serviceAccount.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
{{- end }}
{{- if and $values.rbac.create (contains "kubernetes_sd_configs" $jobs) }}
{{- /* Releases of the same name in two namespaces must not share a role. */}}
{{- $name := printf "%s.%s" .name $.Release.Namespace }}
{{- range $namespace := $values.namespaces | default (list "") | uniq }}
{{- $kind := empty $namespace | ternary "ClusterRole" "Role" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- $labels | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $.Release.Namespace }} }
{{- end }}
{{- end }}
{{- end }}
