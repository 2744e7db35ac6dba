/**
 * All libraries, grouped by layer from lowest to highest. A library may import from its own layer
 * and from lower layers. Services may import from any layer except `test`, which is reserved for
 * tests.
 */
export const LAYERS = {
  base: ["arena", "errors", "proto", "runtime"],
  domain: [
    "analysis",
    "block",
    "deletions",
    "exact-integers",
    "formats",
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
    "usage",
  ],
  io: [
    "clients",
    "config",
    "debug-info",
    "kv-store",
    "object-store",
    "rpc",
    "server",
    "telemetry",
    "tenancy",
    "tenant-limits",
    "tenant-store",
    "worker-pool",
  ],
  test: ["testing"],
} as const satisfies Record<string, readonly string[]>;

export type Layer = keyof typeof LAYERS;

/** The only service that is allowed to import other services. */
export const COMPOSITION_ROOT = "standalone";

/**
 * Folders that must stay as independent as a separate package. They may not import anything from
 * the rest of their service, except for the folders listed in `mayImport`.
 */
export const SELF_CONTAINED_FOLDERS: readonly {
  readonly folder: string;
  readonly mayImport: readonly string[];
}[] = [{ folder: "services/metastore/src/raft", mayImport: ["services/metastore/src/encoding"] }];

/** The Node.js built-in modules that the domain layer may use, because they perform no I/O. */
export const DOMAIN_NODE_MODULES = ["node:assert", "node:buffer", "node:crypto", "node:util", "node:zlib"];

/** Packages that any test may import, because they are declared in the root package.json. */
export const TEST_TOOLS = ["@jest/globals", "fast-check"];

/**
 * The files that are allowed direct access to clocks, randomness, timers, environment variables and
 * the terminal. Each entry gives the reason for the exception.
 */
export const AMBIENT_EXCEPTIONS: readonly { readonly path: RegExp; readonly reason: string }[] = [
  { path: /^libs\/runtime\/src\//u, reason: "provides them to all other code" },
  {
    path: /^libs\/object-store\/src\/s3\/aws-environment\.ts$/u,
    reason: "must agree with the AWS SDK, which reads the environment itself",
  },
  {
    path: /^libs\/config\/src\/command-line\.ts$/u,
    reason: "looks at PATH to word the commands that messages recommend",
  },
  {
    path: /^libs\/symbols\/src\/hash\.ts$/u,
    reason: "also runs in browsers, and its random key never affects a result",
  },
  { path: /^ui\/src\/browser\/clock\.ts$/u, reason: "provides them to the rest of the UI" },
  { path: /^libs\/testing\/src\//u, reason: "runs only in tests" },
  {
    path: /^services\/[\w-]+\/src\/(?:main|delete-profiles)\.ts$/u,
    reason: "entry points of processes, which read the environment",
  },
];

/** The files that may name the tenant header. All others get the tenants from a `Caller`. */
export const TENANT_HEADER_EXCEPTIONS: readonly { readonly path: RegExp; readonly reason: string }[] = [
  { path: /^libs\/tenancy\//u, reason: "reads it for all other code" },
  { path: /^ui\//u, reason: "is a client" },
  { path: /^services\/distributor\/src\/mirror\/mirror\.ts$/u, reason: "is a client of another server" },
  { path: /^services\/standalone\/src\/delete\//u, reason: "is a client" },
  {
    path: /^(?:libs\/config\/src\/schemas\/process|services\/standalone\/src\/startup-message)\.ts$/u,
    reason: "tells users what their clients must send",
  },
];
