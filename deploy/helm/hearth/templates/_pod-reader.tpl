{{/* The scraper and the eBPF profiler list pods, so each has a service account of its own. */}}

{{/* Takes the root context, then one of the two components. */}}
{{- define "hearth.podReaderName" -}}
{{- $account := (get (first .).Values (last .).target).serviceAccount }}
{{- $account.name | default ($account.create | ternary (last .).name "default") }}
{{- end }}

{{/*
The account and its roles. Takes the root context, a list of namespaces, and the component. An empty
name stands for all namespaces.
*/}}
{{- define "hearth.podReader" -}}
{{- $root := first . }}
{{- $values := get $root.Values (last .).target }}
{{- $account := include "hearth.podReaderName" . }}
{{- $labels := include "hearth.componentLabels" . }}
{{- if $values.serviceAccount.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote $root.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
{{- end }}
{{- if $values.rbac.create }}
{{- /* Releases of the same name in two namespaces must not share a role. */}}
{{- $name := printf "%s.%s" (last .).name $root.Release.Namespace }}
{{- range $namespace := index . 1 | uniq }}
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
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $root.Release.Namespace }} }
{{- end }}
{{- end }}
{{- end }}
