{{/*
Names and labels. Templates about one component take a list: the root context, then the component
as "hearth.components" returns it.
*/}}

{{- define "hearth.name" -}}
{{ .Values.pyroscope.nameOverride | default .Chart.Name }}
{{- end }}

{{/* With "-compaction-worker", 34 characters reach the 52 that a StatefulSet's name may have. */}}
{{- define "hearth.fullname" -}}
{{- $name := include "hearth.name" . }}
{{- $full := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) }}
{{- $full = .Values.pyroscope.fullnameOverride | default $full }}
{{- if gt (len $full) 34 }}
{{- $full = printf "%s-%s" (trunc 27 $full | trimSuffix "-") (sha256sum $full | trunc 6) }}
{{- end }}
{{- $full }}
{{- end }}

{{/* Values files written for Pyroscope's chart call this template. */}}
{{- define "pyroscope.fullname" -}}
{{ include "hearth.fullname" . }}
{{- end }}

{{- define "hearth.serviceAccountName" -}}
{{- $account := .Values.pyroscope.serviceAccount }}
{{- $account.name | default ($account.create | ternary (include "hearth.fullname" .) "default") }}
{{- end }}

{{- define "hearth.releaseSelector" -}}
app.kubernetes.io/name: {{ include "hearth.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "hearth.selector" -}}
{{ include "hearth.releaseSelector" (first .) }}
app.kubernetes.io/component: {{ (last .).target }}
{{- end }}

{{/* Takes the root context, then any number of maps with further labels. */}}
{{- define "hearth.labels" -}}
{{- $root := first . }}
{{- $labels := dict "app.kubernetes.io/managed-by" $root.Release.Service "app.kubernetes.io/version" $root.Chart.AppVersion }}
{{- range prepend (rest .) $root.Values.pyroscope.extraLabels }}
{{- $labels = mergeOverwrite $labels (. | default dict) }}
{{- end }}
{{- mergeOverwrite $labels (include "hearth.releaseSelector" $root | fromYaml) | toYaml }}
{{- end }}

{{- define "hearth.componentLabels" -}}
{{ include "hearth.labels" (list (first .) (last .).extraLabels (include "hearth.selector" . | fromYaml)) }}
{{- end }}

{{- define "hearth.componentMetadata" -}}
name: {{ (last .).name }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "hearth.componentLabels" . | nindent 2 }}
{{- end }}

{{/* The final dot keeps resolvers from trying every search domain first. */}}
{{- define "hearth.headlessHost" -}}
{{- $root := first . -}}
{{ (last .).name }}-headless.{{ $root.Release.Namespace }}.svc.{{ trimAll "." $root.Values.pyroscope.cluster_domain }}.
{{- end }}

{{- define "hearth.image" -}}
{{- $root := first . }}
{{- $image := (last .).image }}
{{- $registry := $root.Values.global.imageRegistry | default $image.registry }}
{{- list $registry $image.repository | compact | join "/" }}:{{ include "hearth.text" ($image.tag | default $root.Chart.AppVersion) }}
{{- end }}

{{/* A scalar as text. Helm itself would print large numbers with an exponent. */}}
{{- define "hearth.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* A Kubernetes quantity, such as 1.5Gi, as a number. */}}
{{- define "hearth.quantity" -}}
{{- $text := include "hearth.text" . }}
{{- $unit := regexFind "[A-Za-z]*$" $text }}
{{- $factors := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 }}
{{- trimSuffix $unit $text | mulf (get $factors $unit | default 1) }}
{{- end }}

{{/* A map as YAML, without its empty values. */}}
{{- define "hearth.withoutEmpty" -}}
{{- $kept := dict }}
{{- range $key, $value := . }}
{{- if $value }}{{ $_ := set $kept $key $value }}{{ end }}
{{- end }}
{{- toYaml $kept }}
{{- end }}
