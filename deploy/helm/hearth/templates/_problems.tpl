{{/* Values that cannot work, one per line, each with what to do instead. */}}
{{- define "hearth.problems" -}}
{{- $components := include "hearth.components" . | fromYaml }}
{{- $index := $components.all | default $components.metastore }}
{{- include "hearth.migrationProblems" . }}
{{- include "hearth.componentNameProblems" . }}
{{- include "hearth.indexProblems" (list . $index) }}
{{- $backend := include "hearth.setting" (list . $index "storage.backend" "storage.backend") | default "filesystem" }}
{{- $sharedDir := include "hearth.setting" (list . $index "storage.filesystem.dir" "storage.filesystem.dir") }}
{{- $hasSeveralPods := or $components.metastore (gt (int $index.replicaCount) 1) }}
{{- if and $hasSeveralPods (eq $backend "filesystem") (not (and $sharedDir $index.extraVolumeMounts)) }}
- Several pods need a bucket that they share, but the storage backend is "filesystem". Set pyroscope.structuredConfig.storage.backend to s3, gcs or azure, or point storage.filesystem.dir to a ReadWriteMany volume in pyroscope.extraVolumeMounts.
{{- end }}
{{- if and .Values.httpRoute.enabled (not .Values.httpRoute.gateway.name) }}
- httpRoute.gateway.name is empty. Name the Gateway that the route attaches to.
{{- end }}
{{- end }}

{{- define "hearth.migrationProblems" -}}
{{- if hasSuffix "grafana/pyroscope" .Values.pyroscope.image.repository }}
- pyroscope.image.repository is {{ quote .Values.pyroscope.image.repository }}, which this chart cannot run. Set it and pyroscope.image.tag to an image of Hearth.
{{- end }}
{{- if or .Values.architecture.storage.v1 (not .Values.architecture.storage.v2) }}
- architecture.storage asks for Pyroscope's v1 storage, which Hearth does not have. Remove architecture.storage.
{{- end }}
{{- if .Values.minio.enabled }}
- minio.enabled is true, but this chart does not install MinIO. Set it to false, name a bucket in pyroscope.structuredConfig.storage, and remove init containers that wait for MinIO.
{{- end }}
{{- range $name, $values := pick .Values "alloy" "agent" }}
{{- if $values.enabled }}
- {{ $name }}.enabled is true, but this chart installs no collector. Set it to false, and install Alloy from its own chart; deploy/alloy/config.alloy is a configuration for it.
{{- end }}
{{- end }}
{{- end }}

{{/* Components of Pyroscope that need no pods of their own here. */}}
{{- define "hearth.ignoredComponents" -}}
tenant-settings ad-hoc-profiles admin overrides-exporter
{{- end }}

{{- define "hearth.componentNameProblems" -}}
{{- $services := include "hearth.services" . | splitList " " }}
{{- $known := concat $services (list "all") (include "hearth.ignoredComponents" . | splitList " ") }}
{{- $successors := dict "ingester" "segment-writer" "compactor" "compaction-worker" "querier" "query-backend" "store-gateway" "query-backend" "query-scheduler" "query-frontend" }}
{{- range $path, $named := dict "pyroscope.components" .Values.pyroscope.components "architecture.microservices.v2" .Values.architecture.microservices.v2 }}
{{- range $name, $values := $named }}
{{- if not $values }}
{{- else if hasKey $successors $name }}
- {{ $path }}.{{ $name }} belongs to Pyroscope's v1 storage. Remove it; {{ get $successors $name }} does its job.
{{- else if not (has $name $known) }}
- {{ $path }}.{{ $name }} is not a component. Use one of: {{ join ", " $services }}.
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "hearth.indexProblems" -}}
{{- $index := last . }}
{{- $path := eq $index.target "all" | ternary "pyroscope" "pyroscope.components.metastore" }}
{{- $count := int $index.replicaCount }}
{{- if ne $index.kind "StatefulSet" }}
- {{ $path }}.kind is {{ $index.kind }}, but metastore nodes need stable names. Use StatefulSet.
{{- end }}
{{- if $index.autoscaling.enabled }}
- {{ $path }}.autoscaling is enabled, but an autoscaler could remove the majority of the metastore nodes. Enable it only for other components, under pyroscope.components.
{{- end }}
{{- if and $index.persistence.existingClaim (gt $count 1) }}
- {{ $path }}.persistence.existingClaim is set, but {{ $count }} metastore nodes cannot share a volume. Remove it.
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" (first .).Release.Namespace $index.name | dig "spec" "replicas" 0 | int }}
{{- if and (gt $count 0) (lt $count $running) }}
- {{ $path }}.replicaCount is {{ $count }}, but {{ $running }} metastore nodes are running, and stopped nodes would still count as voters. First remove the last ones on the page /metastore-nodes, then run: kubectl scale statefulset {{ $index.name }} --replicas={{ $count }}
{{- end }}
{{- end }}
