{{/*
An object in the release's namespace, as JSON. Takes the root context, the API version, the kind
and the name; without a name, it returns a list. Tools that only render the chart find nothing.
The chart asks the cluster only here, so that tests can replace this file.
*/}}
{{- define "hearth.lookup" -}}
{{ lookup (index . 1) (index . 2) (first .).Release.Namespace (last .) | toJson }}
{{- end }}
