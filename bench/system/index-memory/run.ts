/**
 * Builds the index of a fleet whose services have ten profile types each, and compares its memory
 * with the metric `pyroscope_metastore_index_size_bytes`:
 *
 *   npm run bench -- index-memory [--services 500] [--days 30] [--blocks-per-day 36] [--tenants 1]
 *     [--renames-daily]
 */
import { parseArgs } from "node:util";

import { atOnce } from "@hearth/runtime";

import { queryLabels } from "../../../services/metastore/src/state/metadata-query.ts";
import { MetastoreState } from "../../../services/metastore/src/state/metastore-state.ts";
import { encodeState, StateDecoder } from "../../../services/metastore/src/state/snapshot-codec.ts";
import { fleetBlocks } from "../../../services/metastore/test/support/fleet.ts";
import { timed } from "../scale/whole-index.ts";
import { usedBytes } from "../../support/used-bytes.ts";

const { values } = parseArgs({
  options: {
    services: { type: "string", default: "500" },
    days: { type: "string", default: "30" },
    "blocks-per-day": { type: "string", default: "36" },
    tenants: { type: "string", default: "1" },
    "renames-daily": { type: "boolean", default: false },
  },
});

function show(name: string, ...figures: number[]): void {
  console.log(name.padEnd(60), figures.map((figure) => figure.toFixed(1)).join(" / "));
}

function measured(name: string, build: () => MetastoreState): MetastoreState {
  const beforeBytes = usedBytes();
  const { value, cpuMs } = timed(build);
  show(
    `${name}: MB measured / MB in the metric / seconds`,
    (usedBytes() - beforeBytes) / 1e6,
    value.index.sizeBytes / 1e6,
    cpuMs / 1000,
  );
  return value;
}

const state = measured("registered", () => {
  const fresh = new MetastoreState();
  const blocks = fleetBlocks({
    services: Number(values.services),
    days: Number(values.days),
    blocksPerDay: Number(values["blocks-per-day"]),
    tenants: Number(values.tenants),
    renamesDaily: values["renames-daily"],
  });
  for (const block of blocks) fresh.compaction.addBlock(block, { logMs: 0, wallMs: block.maxTimeMs });
  return fresh;
});
measured("via a snapshot", () => {
  const decoder = new StateDecoder();
  for (const frame of encodeState(state.capture())) decoder.add(frame);
  return decoder.finish();
});
const query = {
  tenants: ["tenant-0"],
  startMs: 0,
  endMs: Infinity,
  predicates: [],
  labelNames: ["service_name"],
};
const listing = timed(() => queryLabels(state.index, state.deletions.scopes, query));
show(
  "ms to list all services: in one step / in turns",
  listing.cpuMs,
  timed(() => atOnce(listing.value)).cpuMs,
);
