/** The labels that can name a service's release, in order of preference. */
export const VERSION_LABELS: readonly string[] = [
  "version",
  "service_version",
  "service.version",
  "app_version",
  "app_kubernetes_io_version",
  "service_git_ref",
];
