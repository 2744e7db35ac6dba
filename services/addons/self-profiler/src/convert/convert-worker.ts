import { gzipSync } from "node:zlib";
import { toPprof } from "@hearth/formats";
import { workerTask } from "@hearth/worker-pool";

import type { Recording } from "../recording.ts";
import { joinThreads } from "./join-threads.ts";

/** Returns a recording as gzipped pprof. */
export const convert = workerTask((recording: Recording): Uint8Array => {
  const [pprof] = toPprof(joinThreads(recording));
  return gzipSync(pprof!);
});
