{{- with (include "hearth.components" . | fromYaml).scraper }}
{{- $jobs := include "hearth.scrapeJobs" $ }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hearth.componentMetadata" (list $ .) | nindent 2 }}
data:
  scrape.yaml: | {{- dict "scrape_configs" (fromYamlArray $jobs) | toYaml | nindent 4 }}
{{- $namespaces := $.Values.scraper.namespaces | default (list "") }}
{{- include "hearth.podReader" (list $ (contains "kubernetes_sd_configs" $jobs | ternary $namespaces list) .) }}
{{- end }}
