{{/*
A checksum of the Secrets and ConfigMaps that a component reads when it starts, or nothing if none
is found. With it, `helm upgrade` replaces the pods after a secret was corrected or rotated.
*/}}
{{- define "hearth.secretsChecksum" -}}
{{- $root := first . }}
{{- /* The cluster still has the previous version of an object that this upgrade changes. */}}
{{- $own := dict }}
{{- range include "hearth.extraObjects" $root | splitList "\n---" }}
  {{- $object := fromYaml . }}
  {{- $_ := set $own (printf "%v/%v" $object.kind ($object.metadata).name) $object }}
{{- end }}
{{- $contents := dict }}
{{- range include "hearth.secretNames" (last .) | fromYamlArray }}
  {{- $object := get $own . | default (include "hearth.lookup" (list $root "v1" (dir .) (base .)) | fromJson) }}
  {{- /* The UID keeps those who can read pods from guessing a weak secret by its checksum. */}}
  {{- if $object }}{{ $_ := set $contents . (list $object.metadata.uid (pick $object "data" "stringData" "binaryData")) }}{{ end }}
{{- end }}
{{- with $contents }}{{ toJson . | sha256sum }}{{ end }}
{{- end }}

{{/* A YAML list of kind/name. Mounted ConfigMaps are left out: they may hold overrides, which pods reload. */}}
{{- define "hearth.secretNames" -}}
{{- $sources := .extraEnvFrom | default list }}
{{- range include "hearth.extraVariables" . | fromYamlArray }}{{ $sources = append $sources (.valueFrom | default dict) }}{{ end }}
{{- range .extraVolumes }}{{ $sources = concat $sources (list .) ((.projected).sources | default list) }}{{ end }}
{{- range $sources }}
{{- with coalesce (.secretRef).name (.secretKeyRef).name (.secret).secretName (.secret).name }}
- Secret/{{ . }}
{{- end }}
{{- with coalesce (.configMapRef).name (.configMapKeyRef).name }}
- ConfigMap/{{ . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "hearth.extraObjects" -}}
{{- range .Values.extraObjects }}
---
{{ tpl (kindIs "string" . | ternary . (toYaml .)) $ }}
{{- end }}
{{- end }}
