{{/*
The steps to take if these values give the index to another StatefulSet, as a switch between the
single binary and microservices does. Nothing if they don't, or if the first steps are done.

Volumes cannot follow, because a metastore node stores its name. The new nodes read the index from
the bucket instead, and the old ones must have stopped by then.
*/}}
{{- define "hearth.indexMove" -}}
{{- $components := include "hearth.components" . | fromYaml }}
{{- $index := $components.all | default $components.metastore }}
{{- $release := include "hearth.releaseSelector" . | fromYaml }}
{{- $sets := dict }}
{{- range (include "hearth.lookup" (list . "apps/v1" "StatefulSet" "") | fromJson).items }}
  {{- $labels := .spec.selector.matchLabels | default dict }}
  {{- $hasIndex := has (get $labels "app.kubernetes.io/component") (list "all" "metastore") }}
  {{- if and $hasIndex (omit $labels "app.kubernetes.io/component" | deepEqual $release) }}{{ $_ := set $sets .metadata.name . }}{{ end }}
{{- end }}
{{- range $old := omit $sets $index.name }}
  {{- $staleClaims := hasKey $sets $index.name | ternary "" (include "hearth.claimsOf" (list $ $index.name)) }}
  {{- if or $old.spec.replicas ($old.status).replicas $staleClaims }}
    {{- include "hearth.moveSteps" (dict "root" $ "old" $old "index" $index "staleClaims" $staleClaims) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "hearth.moveSteps" -}}
{{- $kubectl := printf "kubectl --namespace %s" .root.Release.Namespace }}
{{- $old := .old.metadata.name }}
{{- $new := .index.name }}
{{- $fullname := include "hearth.fullname" .root }}
{{- $container := eq .index.target "all" | ternary "hearth" .index.target -}}
These values replace the StatefulSet {{ $old }} with {{ $new }}, which would start without the index.
Nothing has been changed. If you want this, make sure that the new values name the same bucket and
prefix, and follow these steps. Pushes and queries may fail until the index has been rebuilt.

* Stop the old metastore:

    {{ $kubectl }} scale statefulset {{ $old }} --replicas=0
    {{ $kubectl }} wait statefulset {{ $old }} --for=jsonpath='{.status.replicas}'=0 --timeout=10m
{{- include "hearth.copySteps" . }}
{{- with .staleClaims }}

* Delete the outdated index of an earlier {{ $new }}. If its volume also holds profiles that are
  not in the bucket, save them first.

    {{ $kubectl }} delete pvc {{ . }}
{{- end }}

* Run this `helm upgrade` again, without --wait, --atomic or --rollback-on-failure, because the new
  metastore is not ready before the next step.

* Rebuild the index from the bucket:

    {{ $kubectl }} wait statefulset {{ $new }} --for=jsonpath='{.status.replicas}'={{ .index.replicaCount }} --timeout=10m
    {{ $kubectl }} wait pod {{ range int .index.replicaCount | until }}{{ $new }}-{{ . }} {{ end }}--for=jsonpath='{.status.containerStatuses[?(@.name=="{{ $container }}")].started}'=true --timeout=10m
    {{ $kubectl }} exec {{ $new }}-0 -- hearth rebuild-index
{{- with include "hearth.claimsOf" (list .root $old) }}

* When queries return your profiles again, delete the old volumes:

    {{ $kubectl }} delete pvc {{ . }}
{{- end }}

In both architectures, agents can push to the Service {{ $fullname }}, and Grafana can query
{{ $fullname }}-query-frontend. Only the single binary also serves queries at {{ $fullname }}.
{{- end }}

{{/* Further steps for a single binary that keeps the profiles on its volume. */}}
{{- define "hearth.copySteps" -}}
{{- $kubectl := printf "kubectl --namespace %s" .root.Release.Namespace }}
{{- $pod := .old.spec.template.spec }}
{{- $container := first $pod.containers }}
{{- $claim := include "hearth.claimsOf" (list .root .old.metadata.name) }}
{{- $storage := dict }}
{{- range $pod.volumes }}
  {{- if eq .name "data" }}{{ $claim = (.persistentVolumeClaim).claimName }}{{ end }}
  {{- if eq .name "config" }}
    {{- $file := include "hearth.lookup" (list $.root "v1" "ConfigMap" .configMap.name) | fromJson | dig "data" "config.yaml" "" }}
    {{- $storage = (fromYaml $file).storage | default dict }}
  {{- end }}
{{- end }}
{{- $inFile := or (ne ($storage.backend | default "filesystem") "filesystem") ($storage.filesystem).dir }}
{{- $inPod := toJson $container | regexMatch `-storage\.(backend=(s3|gcs|azure)|filesystem\.dir)|HEARTH_STORAGE_(BACKEND|FILESYSTEM_DIR)` }}
{{- if and $claim (not $inFile) (not $inPod) }}
{{- $name := print .old.metadata.name "-copy" }}
{{- $copier := merge (dict "command" (list "sleep" "86400") "volumeMounts" list) (pick $container "name" "image" "securityContext") }}
{{- range $container.volumeMounts }}{{ if eq .name "data" }}{{ $_ := set $copier "volumeMounts" (list .) }}{{ end }}{{ end }}
{{- $volume := dict "name" "data" "persistentVolumeClaim" (dict "claimName" (splitList " " $claim | first)) }}
{{- $spec := merge (dict "containers" (list $copier) "volumes" (list $volume)) (pick $pod "securityContext" "imagePullSecrets" "nodeSelector" "tolerations") }}

* The profiles are on the old volume{{ if $container.envFrom }}, unless a Secret or ConfigMap names a bucket{{ end }}. Download them:

    {{ $kubectl }} run {{ $name }} --image={{ $container.image }} --restart=Never --overrides='{{ dict "spec" $spec | toJson }}'
    {{ $kubectl }} wait pod {{ $name }} --for=condition=Ready --timeout=10m
    {{ $kubectl }} cp {{ $name }}:/data/v2/shared hearth-profiles
    {{ $kubectl }} delete pod {{ $name }} --now

* Upload the contents of hearth-profiles to the new bucket, for example with
  `aws s3 sync hearth-profiles s3://BUCKET`.
{{- end }}
{{- end }}

{{/* The names of the index's claims. Takes the root context and the name of a StatefulSet. */}}
{{- define "hearth.claimsOf" -}}
{{- $names := list }}
{{- range (include "hearth.lookup" (list (first .) "v1" "PersistentVolumeClaim" "") | fromJson).items }}
  {{- if regexMatch (printf `^data-%s-\d+$` (last $)) .metadata.name }}{{ $names = append $names .metadata.name }}{{ end }}
{{- end }}
{{- join " " $names }}
{{- end }}
