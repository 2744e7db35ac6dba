/** The labels that can name a service's release, in order of preference. */
export const VERSION_LABELS: readonly string[] = [
  "version",
  "service_version",
  "service.version",
  "app_version",
  "app_kubernetes_io_version",
  "service_git_ref",
];

/** The labels that tell where the source code of a release is. */
export const SOURCE_LABELS = {
  repository: "service_repository",
  gitRef: "service_git_ref",
  rootPath: "service_root_path",
} as const;
