import { expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { BucketHistory, type HistoryRules, metaOf } from "../../support/bucket-history.ts";
import { StoredState } from "../../support/stored-state.ts";

const SEEDS = 20;
const ORDERLY = { deletesInOrder: true, hasRetries: false };
const DISORDERLY = { deletesInOrder: false, hasRetries: true };

/** Rebuilds a lost index, and returns how often it has each row of the bucket. */
async function timesHeld({ objects }: BucketHistory): Promise<Map<string, number>> {
  const run = new StoredState();
  for (const object of objects.values()) await run.store(metaOf(object));
  await run.rebuild();
  const { ids } = run;
  // A second rebuild has nothing to change.
  expect([(await run.rebuild()).added, run.ids]).toEqual([0, ids]);
  const held = new Map<string, number>();
  for (const { id, rows } of objects.values()) {
    const tenants = run.state.index.get(id)?.datasets.map(({ tenant }) => tenant) ?? [];
    for (const row of rows)
      held.set(row, (held.get(row) ?? 0) + (tenants.includes(row.split(" ")[0]!) ? 1 : 0));
  }
  return held;
}

it.each<HistoryRules & { name: string; lostShare?: number }>([
  { name: "if workers only stopped", ...ORDERLY },
  { name: "whatever happened", ...DISORDERLY },
  { name: "even if objects are lost", ...DISORDERLY, lostShare: 0.3 },
])("a rebuilt index has every row once, $name", async ({ lostShare = 0, ...rules }) => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = seededRandom(seed);
    const history = new BucketHistory(
      rules,
      Array.from({ length: 400 }, () => Math.floor(random.next() * 1_000)),
    );
    for (const id of history.objects.keys()) if (random.next() < lostShare) history.objects.delete(id);
    const wrong = [...(await timesHeld(history))].filter(([, times]) => times !== 1);
    expect({ seed, wrong }).toEqual({ seed, wrong: [] });
  }
});
