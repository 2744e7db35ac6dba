/** An entry file that finishes loading only when the test allows it. */
import { workerData } from "node:worker_threads";

import { serveCalls } from "../src/index.ts";

const { flags } = workerData as { flags: Int32Array };
Atomics.store(flags, 0, 1);
Atomics.notify(flags, 0);
Atomics.wait(flags, 1, 0);
Atomics.store(flags, 2, 1);

serveCalls(async () => undefined);
