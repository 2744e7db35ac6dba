import { Semaphore } from "@hearth/runtime";

import { loadGoldenCases } from "../conformance/golden-case.ts";
import { replayCase } from "../conformance/replay-case.ts";

/** Replays the core group of the golden cases, and returns the differences. */
export async function replayCoreCases(server: Parameters<typeof replayCase>[0]): Promise<string[]> {
  // Each case has its own tenant, and spends most of its time waiting for flushes.
  const slots = new Semaphore(5);
  const cases = loadGoldenCases().filter(({ name }) => name.startsWith("core-"));
  const replays = cases.map(async (golden) =>
    (await slots.run(() => replayCase(server, golden))).map((text) => `${golden.name}/${text}`),
  );
  return (await Promise.all(replays)).flat();
}
