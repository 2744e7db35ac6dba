{{- define "hearth.podTemplate" -}}
{{- $root := first . }}
{{- $component := last . }}
{{- $fullname := include "hearth.fullname" $root }}
{{- /* Pods restart for a new configuration file. They reload the overrides by themselves. */}}
{{- $checksum := dict "checksum/config" (include "hearth.config" $root | sha256sum) }}
{{- with include "hearth.secretsChecksum" . }}{{ $_ := set $checksum "checksum/secrets" . }}{{ end -}}
metadata:
  labels: {{- include "hearth.componentLabels" . | nindent 4 }}
  annotations: {{- merge $checksum ($component.podAnnotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- $isScraper := eq $component.target "scraper" }}
  serviceAccountName: {{ if $isScraper }}{{ include "hearth.podReaderName" . }}{{ else }}{{ include "hearth.serviceAccountName" $root }}{{ end }}
  automountServiceAccountToken: {{ or $isScraper $component.serviceAccount.automountToken }}
  enableServiceLinks: false
  securityContext: {{- toYaml ($component.podSecurityContext | default dict) | nindent 4 }}
  terminationGracePeriodSeconds: {{ $component.terminationGracePeriodSeconds }}
  {{- pick $component "dnsPolicy" "imagePullSecrets" "initContainers" "nodeSelector" "priorityClassName" "shareProcessNamespace" "tolerations" | include "hearth.withoutEmpty" | nindent 2 }}
  {{- include "hearth.spreading" . | nindent 2 }}
  containers:
    - {{ include "hearth.container" . | indent 6 | trim }}
    {{- with $component.extraContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  volumes:
    - { name: config, configMap: { name: {{ $fullname }}-config } }
    - { name: overrides, configMap: { name: {{ $fullname }}-overrides-config } }
    {{- if $isScraper }}
    - { name: hearth-scrape, configMap: { name: {{ $component.name }} } }
    {{- end }}
    - { name: hearth-tmp, emptyDir: {} }
    {{- if not (and $component.hasIndex $component.persistence.enabled) }}
    - { name: data, emptyDir: {} }
    {{- else if $component.persistence.existingClaim }}
    - { name: data, persistentVolumeClaim: { claimName: {{ $component.persistence.existingClaim }} } }
    {{- end }}
    {{- with include "hearth.accessVolumes" . | fromYaml }}{{ include "hearth.secretVolumes" . | trim | nindent 4 }}{{ end }}
    {{- with $component.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{- define "hearth.container" -}}
{{- $component := last . }}
{{- $service := $component.service -}}
name: {{ eq $component.target "all" | ternary "hearth" $component.target }}
image: {{ include "hearth.image" . | quote }}
imagePullPolicy: {{ $component.image.pullPolicy }}
args:
  {{- range $flag, $value := mergeOverwrite (include "hearth.flags" . | fromYaml) ($component.extraArgs | default dict) }}
  {{- if not (kindIs "invalid" $value) }}
  - {{ printf "-%s=%s" $flag (include "hearth.text" $value) | quote }}
  {{- end }}
  {{- end }}
env: {{- include "hearth.environment" $component | nindent 2 }}
{{- with $component.extraEnvFrom }}
envFrom: {{- toYaml . | nindent 2 }}
{{- end }}
ports:
  - { name: {{ $service.port_name }}, containerPort: {{ $service.port }} }
  - { name: {{ $component.grpc.port_name }}, containerPort: {{ $component.grpc.port }} }
  {{- if $component.hasIndex }}
  - { name: {{ $component.metastore.port_name }}, containerPort: {{ $component.metastore.port }} }
  {{- end }}
  {{- with include "hearth.adminPort" . }}
  - { name: admin, containerPort: {{ . }} }
  {{- end }}
{{- $prefix := include "hearth.pathPrefix" . }}
{{- $scheme := include "hearth.hasTls" . | empty | ternary $service.scheme "HTTPS" }}
{{- range $probe, $path := dict "startupProbe" "/live" "livenessProbe" "/live" "readinessProbe" "/ready?scope=process" }}
{{- with get $component $probe }}
{{- $request := dict "httpGet" (dict "path" (print $prefix $path) "port" $service.port_name "scheme" $scheme) }}
{{- if (first $).Values.tls.probeSecret }}
  {{- $url := printf "https://localhost:%v%s%s" $service.port $prefix $path }}
  {{- $request = dict "exec" (dict "command" (append (include "hearth.probeCommand" (first $) | fromYamlArray) $url)) }}
{{- end }}
{{- if or .exec .grpc .tcpSocket (and .httpGet $request.exec) }}{{ $request = dict }}{{ end }}
{{ $probe }}: {{- mergeOverwrite $request . | toYaml | nindent 2 }}
{{- end }}
{{- end }}
resources: {{- toYaml ($component.resources | default dict) | nindent 2 }}
securityContext: {{- toYaml ($component.securityContext | default dict) | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  - { name: config, mountPath: /etc/hearth/config }
  - { name: overrides, mountPath: /etc/hearth/overrides }
  {{- if eq $component.target "scraper" }}
  - { name: hearth-scrape, mountPath: /etc/hearth/scrape }
  {{- end }}
  - { name: data, mountPath: /data{{ with $component.persistence.subPath }}, subPath: {{ quote . }}{{ end }} }
  {{- $hasTmp := false }}
  {{- range $component.extraVolumeMounts }}{{ $hasTmp = or $hasTmp (eq .mountPath "/tmp") }}{{ end }}
  {{- if not $hasTmp }}
  - { name: hearth-tmp, mountPath: /tmp }
  {{- end }}
  {{- with include "hearth.accessVolumes" . | fromYaml }}{{ include "hearth.secretMounts" . | trim | nindent 2 }}{{ end }}
  {{- with $component.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{/* A variable names the configuration file, so that commands under `kubectl exec` find it too. */}}
{{- define "hearth.environment" -}}
- { name: HEARTH_CONFIG_FILE, value: /etc/hearth/config/config.yaml }
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
{{- include "hearth.extraVariables" . }}
{{- end }}

{{/* The user's environment variables for a component, as a YAML list. */}}
{{- define "hearth.extraVariables" -}}
{{- /* A list comes last, so that its entries can refer to the other variables as $(NAME). */}}
{{- $sources := list .extraCustomEnvVars .extraEnvVars }}
{{- if kindIs "slice" .extraCustomEnvVars }}{{ $sources = reverse $sources }}{{ end }}
{{- range compact $sources }}
{{- range $key, $value := . }}
{{- $name := $key }}
{{- if kindIs "int" $key }}{{ $name = $value.name }}{{ end }}
{{- if eq $name "POD_NAME" }}
{{- else if kindIs "map" $value }}
{{ merge (dict "name" $name) $value | list | toYaml }}
{{- else }}
- { name: {{ quote $name }}, value: {{ include "hearth.text" $value | quote }} }
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "hearth.spreading" -}}
{{- $component := last . }}
{{- $siblings := dict "labelSelector" (dict "matchLabels" (include "hearth.selector" . | fromYaml)) }}
{{- $affinity := $component.affinity | default dict }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
  {{- $term := dict "weight" 100 "podAffinityTerm" (merge (dict "topologyKey" "kubernetes.io/hostname") $siblings) }}
  {{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list $term)) }}
{{- end }}
{{- range $component.topologySpreadConstraints }}
  {{- if not .labelSelector }}{{ $_ := merge . $siblings }}{{ end }}
{{- end }}
{{- include "hearth.withoutEmpty" (dict "affinity" $affinity "topologySpreadConstraints" $component.topologySpreadConstraints) }}
{{- end }}
