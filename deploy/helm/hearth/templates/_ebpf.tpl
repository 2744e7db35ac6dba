{{/* The eBPF profiler's values, in the shape of a component. It runs none of Hearth's code. */}}
{{- define "hearth.ebpfComponent" -}}
{{- $component := merge (dict "target" "ebpf" "name" (print (include "hearth.fullname" .) "-ebpf")) .Values.ebpf (pick .Values.pyroscope "imagePullSecrets") }}
{{- with .Values.architecture.overwriteResources }}{{ $_ := set $component "resources" . }}{{ end }}
{{- toYaml $component }}
{{- end }}

{{/*
The Collector's configuration. This and the following templates take the root context, then the
component that accepts profiles.
*/}}
{{- define "hearth.ebpfConfig" -}}
{{ mergeOverwrite (include "hearth.ebpfDefaultConfig" . | fromYaml) ((first .).Values.ebpf.extraConfig | default dict | deepCopy) | toYaml }}
{{- end }}

{{- define "hearth.ebpfDefaultConfig" -}}
{{- $root := first . }}
{{- $values := $root.Values.ebpf -}}
receivers:
  profiling: {}
processors:
  # A process can claim any attribute in OTEL_RESOURCE_ATTRIBUTES, and k8s_attributes overwrites
  # none. Only Kubernetes may say where it runs. The profiler takes container.id from the kernel.
  resource/claims:
    attributes: [{ action: delete, pattern: '^(k8s[._]|kubernetes_|(namespace|pod|pod_name|container)$)' }]
  k8s_attributes:
    filter: { node_from_env_var: NODE_NAME }
    # Otherwise, the first exports after each start would be named after executables.
    wait_for_metadata: true
    wait_for_metadata_timeout: 1m
    pod_association: [{ sources: [{ from: resource_attribute, name: container.id }] }]
    extract:
      # All of these come from the pod itself. We leave out service.name, because the processor
      # would take it from app.kubernetes.io/instance, which names a whole Helm release.
      metadata:
        - k8s.namespace.name
        - k8s.pod.name
        - k8s.container.name
        - k8s.node.name
        - k8s.deployment.name
        - k8s.statefulset.name
        - k8s.daemonset.name
        - k8s.cronjob.name
        - k8s.job.name
        - k8s.replicaset.name
        - container.image.name
        # The processor has renamed container.image.tag, and silently ignores the old name.
        - container.image.tags
        # Hearth takes the version from the digest if the tag is latest.
        - container.image.repo_digests
        - service.version
      # With otel_annotations, a pod could replace any of the above, including its namespace.
      annotations:
        {{- range list "service.name" "service.version" "deployment.environment.name" }}
        - { from: pod, key: resource.opentelemetry.io/{{ . }}, tag_name: {{ . }} }
        {{- end }}
        - { from: pod, key: kubectl.kubernetes.io/default-container, tag_name: k8s.pod.default_container }
  # Processes outside of pods, such as the kubelet, belong to the node too.
  resource:
    attributes: [{ action: insert, key: k8s.node.name, value: "${env:NODE_NAME}" }]
exporters:
  # Unlike gRPC, HTTP also works with a path prefix.
  otlp_http:
    endpoint: {{ include "hearth.url" (list $root (merge (dict "name" (include "hearth.fullname" $root)) (last .))) | quote }}
    headers:
      {{- if $values.token.existingSecret }}
      Authorization: Bearer ${env:HEARTH_TOKEN}
      {{- end }}
      {{- if or $values.tenant (not $values.token.existingSecret) }}
      X-Scope-OrgID: {{ $values.tenant | default "anonymous" | quote }}
      {{- end }}
    {{- if include "hearth.hasTls" . }}
    tls:
      server_name_override: {{ quote $values.tls.serverName }}
      {{- if $values.tls.clientSecret }}
      cert_file: /etc/hearth/client/tls.crt
      key_file: /etc/hearth/client/tls.key
      reload_interval: 1m
      {{- end }}
    {{- end }}
service:
  pipelines:
    profiles: { receivers: [profiling], processors: [resource/claims, k8s_attributes, resource], exporters: [otlp_http] }
{{- end }}

{{- define "hearth.ebpfProblems" -}}
{{- $values := (first .).Values.ebpf }}
{{- include "hearth.resourceProblems" (list (first .) (include "hearth.ebpfComponent" (first .) | fromYaml)) }}
{{- if and (include "hearth.hasAuth" .) (not $values.token.existingSecret) }}
- Authentication is on, but the eBPF profiler has no token. Create one with `hearth token new NAME --tenants TENANT --roles write`, put it into a Secret, and set ebpf.token.existingSecret.
{{- end }}
{{- if and (include "hearth.hasCertificateRequirement" .) (not $values.tls.clientSecret) }}
- Clients must present a certificate, but the eBPF profiler has none. Set ebpf.tls.clientSecret.
{{- end }}
{{- if and (or $values.tls.serverName $values.tls.ca.existingSecret $values.tls.clientSecret) (not (include "hearth.hasTls" .)) }}
- ebpf.tls is set, but Hearth serves plain HTTP. Set tls.existingSecret, or remove ebpf.tls.
{{- end }}
{{- /* A Secret or ConfigMap may turn multi-tenancy on where the chart cannot see it. */}}
{{- if not (or (has $values.tenant (list "" "anonymous")) (include "hearth.isMultitenant" .) (last .).extraEnvFrom) }}
- ebpf.tenant is {{ $values.tenant }}, but multi-tenancy is off. Remove it, or set pyroscope.structuredConfig.multitenancy_enabled to true.
{{- end }}
{{- end }}
