import { atOnce } from "@hearth/runtime";

import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import { chooseBlocks } from "../../services/metastore/src/recovery/rebuild/choose-blocks.ts";
import { TENANTS } from "./blocks.ts";
import type { Bucket } from "./bucket.ts";
import type { Ledger } from "./ledger.ts";
import type { World } from "./world.ts";

/**
 * Checks that losing the index at this moment would do no harm (rule P14): the blocks that a
 * rebuild chooses have no share twice, and every share that an intact registered block has.
 */
export function checkRebuild(bucket: Bucket, { live, gone }: Ledger, { seen }: World): void {
  const stored = [...bucket.objects.values()].flatMap((object) =>
    object.type === "block" && object.meta.kind.type !== "rollup" ? [object] : [],
  );
  if (
    stored.some(
      ({ meta }) =>
        meta.kind.type !== "segment" &&
        !live.has(meta.id) &&
        meta.origin!.sources.some((id) => gone.has(id)) &&
        !gone.has(meta.id),
    )
  )
    seen.note("rebuild would meet an abandoned output");
  for (const tenant of TENANTS) {
    const own = stored.filter(({ rows }) => rows.has(tenant));
    const { chosen } = atOnce(chooseBlocks(own.map(({ meta }) => ({ ...meta, trust: "sound" }))));
    const shares = own.flatMap(({ meta, segments }) => (chosen.has(meta.id) ? [...segments] : []));
    const distinct = new Set(shares);
    if (distinct.size < shares.length)
      throw new Violation("P14", `a rebuild would count a share of ${tenant} twice`);
    const lost = own.find(
      ({ meta, segments }) => live.has(meta.id) && [...segments].some((id) => !distinct.has(id)),
    );
    if (lost) throw new Violation("P14", `a rebuild would lose a share of ${lost.meta.id}`);
  }
}
