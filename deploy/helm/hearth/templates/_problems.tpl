{{/* Values that cannot work, one per line, each with what to do instead. */}}
{{- define "hearth.problems" -}}
{{- $components := include "hearth.components" . | fromYaml }}
{{- $index := $components.all | default $components.metastore }}
{{- include "hearth.migrationProblems" . }}
{{- include "hearth.componentNameProblems" . }}
{{- include "hearth.indexProblems" (list . $index) }}
{{- range $components }}{{ include "hearth.podProblems" (list $ .) }}{{ include "hearth.accessProblems" (list $ .) }}{{ end }}
{{- with $components.scraper }}{{ include "hearth.scraperProblems" (list $ .) }}{{ end }}
{{- if .Values.ebpf.enabled }}{{ include "hearth.ebpfProblems" (list . ($components.all | default $components.distributor)) }}{{ end }}
{{- if .Values.serviceMonitor.enabled }}{{ include "hearth.scrapeProblems" . }}{{ end }}
{{- $backend := include "hearth.setting" (list . $index "storage.backend" "storage.backend") }}
{{- $sharedDir := include "hearth.setting" (list . $index "storage.filesystem.dir" "storage.filesystem.dir") }}
{{- $hasSeveralPods := or $components.metastore (gt (int $index.replicaCount) 1) }}
{{- if and $hasSeveralPods (has $backend (list "" "filesystem")) (not (and $sharedDir $index.extraVolumeMounts)) }}
{{- if and (not $backend) (or $index.extraEnvFrom (include "hearth.extraVariables" $index | contains "HEARTH_STORAGE_BACKEND")) }}
- Several pods need a bucket that they share, and the chart cannot see whether a Secret or ConfigMap names one. Set pyroscope.structuredConfig.storage.backend to s3, gcs or azure, even if HEARTH_STORAGE_BACKEND says the same. The other storage settings can stay in variables.
{{- else }}
- Several pods need a bucket that they share, but the storage backend is "filesystem". Set pyroscope.structuredConfig.storage.backend to s3, gcs or azure, or point storage.filesystem.dir to a ReadWriteMany volume in pyroscope.extraVolumeMounts.
{{- end }}
{{- end }}
{{- if and .Values.alerts.alertmanagerUrls (not (include "hearth.externalUrl" (list . $index))) }}
- Alerts link to Hearth's UI, whose address the chart does not know. Set alerts.externalUrl, such as https://profiles.example.com.
{{- end }}
{{- include "hearth.rulerProblems" (list . $components) }}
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
{{- end }}

{{/* Components of Pyroscope that need no pods of their own here. */}}
{{- define "hearth.ignoredComponents" -}}
tenant-settings ad-hoc-profiles admin overrides-exporter
{{- end }}

{{- define "hearth.componentNameProblems" -}}
{{- $services := include "hearth.services" . | splitList " " }}
{{- $known := concat $services (list "all" "scraper") (include "hearth.ignoredComponents" . | splitList " ") }}
{{- $successors := dict "ingester" "segment-writer" "compactor" "compaction-worker" "querier" "query-backend" "store-gateway" "query-backend" "query-scheduler" "query-frontend" }}
{{- range $path, $named := dict "pyroscope.components" .Values.pyroscope.components "architecture.microservices.v2" .Values.architecture.microservices.v2 }}
{{- range $name, $values := $named }}
{{- if not $values }}
{{- else if hasKey $successors $name }}
- {{ $path }}.{{ $name }} belongs to Pyroscope's v1 storage. Remove it; {{ get $successors $name }} does its job.
{{- else if not (has $name $known) }}
- {{ $path }}.{{ $name }} is not a component. Use one of: {{ join ", " $services }}, scraper.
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
{{- if not (or $index.persistence.enabled $index.persistence.allowDataLoss) }}
{{- $origin := append . "persistence.enabled" | include "hearth.origin" }}
- {{ $origin }}.persistence.enabled is false, so the index would be lost with its pods. Set it to true, or for a trial, set {{ $origin }}.persistence.allowDataLoss to true.
{{- end }}
{{- if and $index.persistence.existingClaim (gt $count 1) }}
- {{ $path }}.persistence.existingClaim is set, but {{ $count }} metastore nodes cannot share a volume. Remove it.
{{- end }}
{{- $running := include "hearth.lookup" (list (first .) "apps/v1" "StatefulSet" $index.name) | fromJson | dig "spec" "replicas" 0 | int }}
{{- if and (gt $count 0) (lt $count $running) }}
- {{ $path }}.replicaCount is {{ $count }}, but {{ $running }} metastore nodes are running, and stopped nodes would still count as voters. First remove the last ones on the page /metastore-nodes, which you open with kubectl port-forward. Then run: kubectl --namespace {{ (first .).Release.Namespace }} scale statefulset {{ $index.name }} --replicas={{ $count }}
{{- end }}
{{- end }}

{{- define "hearth.resourceProblems" -}}
{{- $component := last . }}
{{- range $resource, $request := ($component.resources).requests }}
{{- $limit := get ($component.resources.limits | default dict) $resource }}
{{- if and $limit (gt (include "hearth.quantity" $request | float64) (include "hearth.quantity" $limit | float64)) }}
{{- $path := eq $component.target "all" | ternary "pyroscope.resources" (printf "pyroscope.components.%s.resources" $component.target) }}
{{- if has $component.target (list "scraper" "ebpf") }}{{ $path = print $component.target ".resources" }}{{ end }}
{{- if (first $).Values.architecture.overwriteResources }}{{ $path = "architecture.overwriteResources" }}{{ end }}
- {{ $component.name }} requests {{ include "hearth.text" $request }} of {{ $resource }}, which is above its limit of {{ include "hearth.text" $limit }}. Set {{ $path }}.limits.{{ $resource }} to at least the request.
{{- end }}
{{- end }}
{{- end }}

{{- define "hearth.podProblems" -}}
{{- $component := last . }}
{{- include "hearth.resourceProblems" . }}
{{- if and (eq $component.service.scheme "HTTPS") (not (or (include "hearth.hasTls" .) $component.extraContainers (toJson $component.initContainers | contains `"restartPolicy":"Always"`))) }}
- {{ append . "service.scheme" | include "hearth.origin" }}.service.scheme is HTTPS, but Hearth serves plain HTTP, so all probes would fail. Set tls.existingSecret, set it to HTTP, or add a sidecar for TLS to extraContainers and give its port to the probes as httpGet.port.
{{- end }}
{{- if $component.hostNetwork }}
- {{ append . "hostNetwork" | include "hearth.origin" }}.hostNetwork is true, which would open the internal ports to the node's network despite the NetworkPolicies. Remove it, and set pyroscope.service.type to NodePort or LoadBalancer.
{{- end }}
{{- if and $component.persistence.extraVolumeClaimTemplates (ne $component.kind "StatefulSet") }}
- {{ append . "persistence.extraVolumeClaimTemplates" | include "hearth.origin" }}.persistence.extraVolumeClaimTemplates applies to {{ $component.target }}, which is a Deployment. Set it only for StatefulSets, or set pyroscope.components.{{ $component.target }}.kind to StatefulSet.
{{- end }}
{{- end }}

{{/* Pyroscope evaluates recording rules in compaction workers, so only those may have got the settings. */}}
{{- define "hearth.rulerProblems" -}}
{{- $root := first . }}
{{- $components := last . }}
{{- with get $components "compaction-worker" }}
{{- $worker := . }}
{{- $successors := dict "enabled" "ruler.enabled" "remote-write-address" "ruler.remoteWriteUrl" "rules-source.static" "pyroscope.structuredConfig.limits.recording_rules" }}
{{- range $name, $successor := $successors }}
{{- $setting := list (print "compaction-worker.metrics-exporter." $name) "none" }}
{{- $value := concat (list $root $worker) $setting | include "hearth.setting" }}
{{- if and (not (has $value (list "" "false"))) (ne $value (concat (list $root (get $components "query-frontend")) $setting | include "hearth.setting")) }}
- {{ first $setting }} is set only for the compaction workers, but query frontends evaluate recording rules. Remove it, and set {{ $successor }}.
{{- end }}
{{- end }}
{{- end }}
{{- if and $root.Values.ruler.remoteWriteUrl (not $root.Values.ruler.enabled) }}
- ruler.remoteWriteUrl is set, but no rules are evaluated. Set ruler.enabled to true.
{{- end }}
{{- end }}

{{- define "hearth.scrapeProblems" -}}
{{- $port := include "hearth.adminPort" (list . .Values.pyroscope) }}
{{- if and $port .Values.networkPolicy.enabled (not .Values.networkPolicy.adminClients) }}
- admin-server.mode is exclusive, so the metrics are on port {{ $port }}, which the NetworkPolicies close. Add Prometheus to networkPolicy.adminClients.
{{- end }}
{{- range include "hearth.components" . | fromYaml }}
{{- if ne (empty $port) (include "hearth.adminPort" (list $ .) | empty) }}
- {{ .target }} has its own admin-server.mode, but the ServiceMonitor scrapes all components alike. Set only pyroscope.structuredConfig.admin_server.mode.
{{- else if and $port (has (include "hearth.adminAddress" (list $ .)) (list "localhost" "127.0.0.1" "::1")) }}
- admin-server.http-listen-address is a loopback address, where Prometheus cannot reach the metrics. Remove it.
{{- end }}
{{- end }}
{{- end }}

{{/*
The section of the values from which a component gets a value. Takes the root context, the
component and the value's path.
*/}}
{{- define "hearth.origin" -}}
{{- $origin := "pyroscope" }}
{{- range list "architecture.microservices.v2" "pyroscope.components" }}
  {{- $section := print . "." (index $ 1).target }}
  {{- $value := (first $).Values }}
  {{- range print $section "." (last $) | splitList "." }}{{ $value = get ($value | default dict) . }}{{ end }}
  {{- if toString $value }}{{ $origin = $section }}{{ end }}
{{- end }}
{{- $origin }}
{{- end }}
