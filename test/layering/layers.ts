/**
 * All libraries by layer. A package may import packages from its own layer and those listed before
 * it. Services may import all layers except the last: `testing` is only for tests.
 */
export const LAYERS = {
  base: ["arena", "errors", "proto", "runtime"],
  domain: [
    "block",
    "deletions",
    "exact-integers",
    "labels",
    "otlp",
    "placement",
    "pprof",
    "raft",
    "profile",
    "protobuf-wire",
    "query-plan",
    "series-index",
    "symbols",
    "tree",
  ],
  io: [
    "clients",
    "config",
    "kv-store",
    "object-store",
    "rpc",
    "server",
    "telemetry",
    "tenancy",
    "tenant-limits",
    "worker-pool",
  ],
  test: ["testing"],
} as const satisfies Record<string, readonly string[]>;

export type Layer = keyof typeof LAYERS;

/** The one service that may import services. */
export const COMPOSITION_ROOT = "standalone";

/**
 * Folders that could be separate packages: they import nothing else from their service except
 * `mayImport`.
 */
export const SELF_CONTAINED_FOLDERS: readonly {
  readonly folder: string;
  readonly mayImport: readonly string[];
}[] = [{ folder: "services/metastore/src/raft", mayImport: ["services/metastore/src/encoding"] }];

/** Modules of Node that the domain layer may use, since they do no I/O. */
export const DOMAIN_NODE_MODULES = ["node:assert", "node:buffer", "node:crypto", "node:util", "node:zlib"];

/** Packages that any test may import, since the root's package.json declares them. */
export const TEST_TOOLS = ["@jest/globals", "fast-check"];

/**
 * Files that may use clocks, randomness, timers, the environment and the terminal directly, and
 * why.
 */
export const AMBIENT_EXCEPTIONS: readonly { readonly path: RegExp; readonly reason: string }[] = [
  { path: /^libs\/runtime\/src\//u, reason: "provides them to all other code" },
  {
    path: /^libs\/object-store\/src\/s3\/aws-environment\.ts$/u,
    reason: "must agree with the AWS SDK, which reads the environment itself",
  },
  { path: /^libs\/testing\/src\//u, reason: "runs only in tests" },
  {
    path: /^services\/[\w-]+\/src\/(?:main|delete-profiles)\.ts$/u,
    reason: "entry points of processes, which read the environment",
  },
];
