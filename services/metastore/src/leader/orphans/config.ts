import { setting } from "@hearth/config";

/** Settings for finding and removing orphans. */
export const orphanFields = {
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
