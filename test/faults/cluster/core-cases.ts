import { Semaphore } from "@hearth/runtime";

import { loadGoldenCases } from "../../conformance/golden-case.ts";
import { replayCase } from "../../conformance/replay-case.ts";

/**
 * Replays the golden cases named `core-*`, and returns any differences from the expected results.
 */
export async function replayCoreCases(server: Parameters<typeof replayCase>[0]): Promise<string[]> {
  // Run several cases concurrently, since they spend most of their time waiting for flushes. They
  // cannot interfere with each other, because each case has its own tenant.
  const slots = new Semaphore(5);
  const cases = loadGoldenCases().filter(({ name }) => name.startsWith("core-"));
  const replays = cases.map(async (golden) =>
    (await slots.run(() => replayCase(server, golden))).map((text) => `${golden.name}/${text}`),
  );
  return (await Promise.all(replays)).flat();
}
