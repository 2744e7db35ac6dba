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

/** The labels that tell how a release was built, in the spellings of the SDKs and OpenTelemetry. */
export const BUILD_LABELS = {
  runtimeVersion: ["process.runtime.version", "process_runtime_version"],
  repository: [SOURCE_LABELS.repository, "vcs.repository.url.full"],
  revision: [SOURCE_LABELS.gitRef, "vcs.ref.head.revision"],
} as const;
