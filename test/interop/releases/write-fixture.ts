// Writes the fixture from the tuning set. See README.md for the command.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { print } from "../../faults/cluster/print.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { FIXTURE_PATH, type CompactService } from "./compact-set.ts";
import { planRuns, SERVICES } from "./plan.ts";
import { readBack } from "./read-back.ts";
import { DEFAULT_RECORDINGS_DIR, readRecording, recordingPath } from "./recording.ts";
import type { Clip } from "./replay.ts";
import { clipsOf } from "./upload-clips.ts";

const setDir = join(process.argv[2] ?? DEFAULT_RECORDINGS_DIR, "tuning");
const { signal } = new AbortController();

await using cleanup = new AsyncDisposableStack();
const folder = cleanup.adopt(temporaryFolder("releases"), (adopted) => adopted.remove());
const flags = [...goldenFlags, ...longPushTimeouts];
const { url } = cleanup.use(await ServerProcess.start({ dir: folder.path, flags }));

const fixture: Record<string, CompactService> = {};
for (const service of SERVICES) {
  const clipsByRun = new Map<string, Clip[]>();
  // The first three runs are an unchanged one, a regression, and another unchanged one.
  for (const run of planRuns(service, "tuning").slice(0, 3)) {
    const clips = await clipsOf(readRecording(recordingPath(setDir, service, run)).uploads);
    // Java's JFR recordings state no types, and hold the CPU time along with everything else.
    clipsByRun.set(
      run.name,
      clips.filter(({ sampleTypes }) => sampleTypes.length === 0 || sampleTypes.includes("cpu")),
    );
  }
  fixture[service.name] = await readBack({ url, tenant: "fixture" }, service, clipsByRun, signal);
}
const bytes = gzipSync(JSON.stringify(fixture), { level: 9 });
writeFileSync(FIXTURE_PATH, bytes);
print(`Wrote ${bytes.length} bytes to ${FIXTURE_PATH}.`);
