import { join } from "node:path";

import { afterAll, describe, expect, it } from "@jest/globals";

import { metricOf } from "../../faults/cluster/cluster.ts";
import { loadGoldenCase } from "../../conformance/golden-case.ts";
import { replayCase } from "../../conformance/replay-case.ts";
import { replayFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const cases = ["core-mini-cpu", "core-ingest-form", "core-ingest-raw", "core-otlp"].map(loadGoldenCase);

describe("-distributor.mirror.url", () => {
  const folder = temporaryFolder("mirror");
  afterAll(() => folder.remove());

  it("gives a second server the same profiles from every endpoint, which it does not pass on", async () => {
    await using second = await start("second", "http://127.0.0.1:9");
    await using first = await start("first", second.url);
    expect(await replay(first, "writes")).toEqual([]);
    // A graceful shutdown waits for mirrored requests to finish, so once the first server has
    // exited, the second server has all the data.
    await first.kill("SIGTERM");
    expect(await replay(second, "queries")).toEqual([]);
    expect(await metricOf(second, "pyroscope_distributor_mirrored_requests_total")).toBe(0);
  }, 120_000);

  function start(name: string, mirrorUrl: string): Promise<ServerProcess> {
    const flags = [
      ...replayFlags,
      `-distributor.mirror.url=${mirrorUrl}`,
      "-distributor.mirror.timeout=25s",
      "-distributor.push.timeout=25s",
      "-segment-writer.segment-duration=20ms",
    ];
    return ServerProcess.start({ dir: join(folder.path, name), flags });
  }
});

async function replay({ url }: ServerProcess, kind: "writes" | "queries"): Promise<string[]> {
  const replays = cases.map((golden) => {
    const steps = golden.steps.filter(
      ({ push, ingest, otlp, http }) =>
        kind === (push || ingest || otlp || http?.startsWith("POST") ? "writes" : "queries"),
    );
    return replayCase(url, { ...golden, steps });
  });
  return (await Promise.all(replays)).flat();
}
