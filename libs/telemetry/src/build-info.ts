import { gauge, type MetricRegistry } from "./metrics.ts";

export interface BuildInfo {
  readonly version: string;
  /** The commit hash, or an empty string if it is unknown. */
  readonly revision: string;
  readonly branch: string;
  readonly buildUser: string;
  readonly buildDate: string;
}

/**
 * Builds the response for `/api/v1/status/buildinfo`. We report the Node version as `goVersion`,
 * because that is where clients look for the runtime version.
 */
export function buildInfoResponse(build: BuildInfo): {
  status: "success";
  data: BuildInfo & { goVersion: string };
} {
  return { status: "success", data: { ...build, goVersion: runtimeVersion() } };
}

/**
 * Registers the `pyroscope_build_info` gauge. Its value is always 1, and its labels describe the
 * build.
 */
export function registerBuildInfo(registry: MetricRegistry, build: BuildInfo): void {
  const { buildInfo } = registry.define({
    buildInfo: gauge("build_info", "The build of this process; always 1.", [
      "version",
      "revision",
      "branch",
      "goversion",
      "goos",
      "goarch",
    ]),
  });
  buildInfo.set(
    {
      version: build.version,
      revision: build.revision,
      branch: build.branch,
      goversion: runtimeVersion(),
      goos: process.platform,
      goarch: process.arch,
    },
    1,
  );
}

/**
 * Returns the runtime's name and version, such as `node24.1.0`. The format mirrors Go's `go1.26.8`.
 */
function runtimeVersion(): string {
  return `node${process.versions.node}`;
}
