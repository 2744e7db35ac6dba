{{/* The scrapers' jobs, as a YAML list. */}}
{{- define "hearth.scrapeJobs" -}}
{{- with .Values.scraper }}
{{- $jobs := .scrapeConfigs | default list }}
{{- if .annotatedPods }}
  {{- $pods := dict "role" "pod" }}
  {{- with .namespaces }}{{ $_ := set $pods "namespaces" (dict "names" .) }}{{ end }}
  {{- $job := dict "job_name" "kubernetes-pods" "pod_annotations" true "tenant" .tenant "scrape_interval" .interval "kubernetes_sd_configs" (list $pods) }}
  {{- with .relabelConfigs }}{{ $_ := set $job "relabel_configs" . }}{{ end }}
  {{- $jobs = prepend $jobs $job }}
{{- end }}
{{- toYaml $jobs }}
{{- end }}
{{- end }}

{{/* It is empty for "no". Takes the root context, then a component. */}}
{{- define "hearth.isMultitenant" -}}
{{- $value := concat . (list "auth.multitenancy-enabled" "multitenancy_enabled") | include "hearth.setting" }}
{{- if not (has (lower $value) (list "" "false" "f" "0")) }}yes{{ end }}
{{- end }}

{{- define "hearth.scraperProblems" -}}
{{- /* A Secret or ConfigMap may turn multi-tenancy on where the chart cannot see it. */}}
{{- if not (or (include "hearth.isMultitenant" .) (last .).extraEnvFrom) }}
{{- range include "hearth.scrapeJobs" (first .) | fromYamlArray }}
{{- if ne (toString (.tenant | default "anonymous")) "anonymous" }}
- The scrape job {{ .job_name }} is for the tenant {{ .tenant }}, but multi-tenancy is off. Remove the tenant, or set pyroscope.structuredConfig.multitenancy_enabled to true.
{{- end }}
{{- end }}
{{- end }}
{{- end }}
