import { setting, defineSettings, type SettingsOf } from "@hearth/config";
import { compactionFields } from "./compaction/config.ts";

/**
 * Settings for finding and removing orphans: objects in the bucket that the index does not know.
 */
const orphanFields = {
  orphanSweepIntervalMs: setting.durationMs({
    flag: "metastore.index.orphan-sweep-interval",
    default: "6h",
    doc: "How often the leader searches the bucket for orphans: objects of blocks that neither the index nor a dead letter knows. 0: never, so orphans are not removed.",
  }),
  orphanGraceMs: setting.durationMs({
    flag: "metastore.index.orphan-grace-period",
    default: "24h",
    min: "1s",
    doc: "An orphan is removed after sweeps have found it for this long. It must be much longer than any push can take, because a removed block can no longer be registered.",
  }),
  orphanMaxShare: setting.float({
    flag: "metastore.index.orphan-max-share",
    default: 0.1,
    min: 0,
    max: 1,
    doc: "If a sweep finds more than 100 unknown objects, and more than this share of all objects, it notes none and logs an error: the index has probably lost blocks, and must be rebuilt. Segments that were written while the metastore was watching do not count.",
  }),
  orphanIncludesOld: setting.bool({
    flag: "metastore.index.orphan-include-old",
    default: false,
    doc: "Whether to also remove unknown objects that are older than the index. Enable it only temporarily, after a rebuild of the index that ended with exit code 0, to remove what the rebuild left out.",
  }),
};

export type MetastoreSettings = SettingsOf<typeof metastoreSettings>;

export const metastoreSettings = defineSettings(
  "Metastore",
  {
    minReadyDurationMs: setting.durationMs({
      flag: "metastore.min-ready-duration",
      default: "15s",
      doc: "How long a node must have kept up with its leader before it reports ready. A node without peers does not wait.",
    }),
    raftDir: setting.string({
      flag: "metastore.raft.dir",
      default: "./data/v2/metastore/raft",
      category: "basic",
      doc: "Directory of the log, the snapshots and the node's persistent Raft state. It must survive restarts.",
    }),
    snapshotsDir: setting.string({
      flag: "metastore.raft.snapshots-dir",
      default: "",
      category: "basic",
      doc: "Parent directory of the snapshots folder. It must survive restarts. Empty: the directory of -metastore.raft.dir.",
    }),
    serverId: setting.string({
      flag: "metastore.raft.server-id",
      default: "localhost:9099",
      category: "basic",
      doc: "Name of this node: host:port where its peers reach it. It is stored in the node's files, which cannot be used under another name.",
    }),
    bootstrapPeers: setting.list({
      flag: "metastore.raft.bootstrap-peers",
      default: [],
      category: "basic",
      doc: "Names (host:port) of the nodes that form a new cluster. Without any, the node is a cluster of its own.",
    }),
    bindAddress: setting.string({
      flag: "metastore.raft.bind-address",
      default: "",
      category: "basic",
      doc: "Address (host:port) to listen on for other metastore nodes. Empty: a node with peers uses the port of its name, and a node without peers does not listen.",
    }),
    tlsCaPath: setting.string({
      flag: "metastore.raft.tls-ca-path",
      default: "",
      doc: "PEM file with the certificate authority for other metastore nodes. Together with the next two settings, it enables mutual TLS between nodes.",
    }),
    tlsCertPath: setting.string({
      flag: "metastore.raft.tls-cert-path",
      default: "",
      doc: "PEM file with the certificate of this node, issued for the host in its name.",
    }),
    tlsKeyPath: setting.string({
      flag: "metastore.raft.tls-key-path",
      default: "",
      doc: "PEM file with the unencrypted private key of this node.",
    }),
    tlsAllowedNames: setting.list({
      flag: "metastore.raft.tls-allowed-names",
      default: [],
      doc: "DNS names or IP addresses, one of which another node's certificate must have, as in -server.grpc-tls-allowed-names. Empty: the names of that port, if both use the same certificate file. Without names, mutual TLS needs -auth.secret-file.",
    }),
    applyTimeoutMs: setting.durationMs({
      flag: "metastore.raft.apply-timeout",
      default: "5s",
      min: "1ms",
      doc: "How long to wait until a command is durable and applied.",
    }),
    snapshotIntervalMs: setting.durationMs({
      flag: "metastore.raft.snapshot-interval",
      default: "3m",
      min: "1s",
      doc: "How often to check whether a snapshot is due.",
    }),
    snapshotThresholdEntries: setting.int({
      flag: "metastore.raft.snapshot-threshold",
      default: 8_192,
      min: 1,
      doc: "A snapshot is due after this many log entries, or after 64 MiB of them.",
    }),
    snapshotsRetain: setting.int({
      flag: "metastore.raft.snapshots-retain",
      default: 3,
      min: 1,
      doc: "Number of snapshots to keep.",
    }),
    trailingLogs: setting.int({
      flag: "metastore.raft.trailing-logs",
      default: 18_432,
      min: 0,
      doc: "Number of log entries to keep before a snapshot, up to 128 MiB, or less with a -memory-limit below 2 GiB. With them, a lagging node can catch up without the snapshot, and a corrupt snapshot can be replaced by an older one.",
    }),
    snapshotCompression: setting.choice({
      flag: "metastore.snapshot-compression",
      oneOf: ["zstd", "none"],
      default: "zstd",
      doc: "Compression of snapshots: zstd or none.",
    }),
    snapshotRateLimitMb: setting.float({
      flag: "metastore.snapshot-rate-limit",
      default: 15,
      min: 0,
      doc: "Maximum write rate for snapshots, in megabytes per second. 0: unlimited.",
    }),
    takeoverWaitMs: setting.durationMs({
      flag: "metastore.takeover-wait",
      default: "10s",
      doc: "Before this metastore takes over a bucket, the previous owner has this long to show that it is still running. An owner looks every 3 seconds. 0: the owner is not asked.",
    }),
    deadLetterIntervalMs: setting.durationMs({
      flag: "metastore.index.dlq-recovery-check-interval",
      default: "15s",
      doc: "How often to look for dead letters: blocks that could not be registered when they were written. Queries can lack those without a warning for 5 seconds longer than this. 0: never.",
    }),
    ...compactionFields,
    ...orphanFields,
  },
  ({ tlsCaPath, tlsCertPath, tlsKeyPath, raftDir, serverId }) => [
    ...(new Set([tlsCaPath === "", tlsCertPath === "", tlsKeyPath === ""]).size === 1
      ? []
      : ["-metastore.raft.tls-ca-path, -tls-cert-path and -tls-key-path must be given together"]),
    ...(raftDir === "" ? ["-metastore.raft.dir must not be empty"] : []),
    ...(/^[^\s/]{1,200}$/u.test(serverId)
      ? []
      : ["-metastore.raft.server-id must be a name without spaces and slashes, at most 200 characters"]),
  ],
);
