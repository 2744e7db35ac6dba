# Which service handles which public path. The Ingress, the HTTPRoute and the proxy of the cluster
# tests are all generated from this table.
#
# path:    a prefix of whole path elements, as in Kubernetes: /ingest matches /ingest/x, but not
#          /ingestion. The longest matching prefix wins.
# service: distributor or query-frontend.
# grpc:    clients may call the path with gRPC, so the proxy has to use HTTP/2 towards the service.
routes:
  - { path: /push.v1.PusherService, service: distributor, grpc: true }
  - { path: /ingest, service: distributor }
  - { path: /pyroscope/ingest, service: distributor }
  - { path: /v1development/profiles, service: distributor }
  - path: /opentelemetry.proto.collector.profiles.v1development.ProfilesService
    service: distributor
    grpc: true
  - { path: /debuginfo.v1alpha1.DebuginfoService, service: distributor, grpc: true }
  - { path: /querier.v1.QuerierService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.AnalysisService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.BinariesService, service: query-frontend, grpc: true }
  - { path: /capabilities.v1.FeatureFlagsService, service: query-frontend, grpc: true }
  - { path: /settings.v1.SettingsService, service: query-frontend, grpc: true }
  - { path: /settings.v1.RecordingRulesService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.RulerService, service: query-frontend, grpc: true }
  - { path: /api/v1/rules, service: query-frontend }
  - { path: /adhocprofiles.v1.AdHocProfileService, service: query-frontend, grpc: true }
  - { path: /vcs.v1.VCSService, service: query-frontend, grpc: true }
  - { path: /version.v1.Version, service: query-frontend, grpc: true }
  - { path: /hearth.deletion.v1.ProfileDeletionService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.ArrivalsService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.LimitsService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.ScrapeService, service: query-frontend, grpc: true }
  - { path: /hearth.v1.ClusterService, service: query-frontend, grpc: true }
  - { path: /grpc.health.v1.Health, service: query-frontend, grpc: true }
  # The UI, /pyroscope/render and its relatives, and the operator pages.
  - { path: /, service: query-frontend }
