/** An entry file whose only call compresses forever. It can be held in zlib's constructor. */
import { workerData } from "node:worker_threads";
import { zstdCompressSync } from "node:zlib";

import { serveCalls } from "../src/index.ts";

const { flags } = workerData as { flags: Int32Array };

serveCalls(async () => {
  const options = {
    chunkSize: 1024,
    // Node reads this option after it has created the native stream, and before it initializes it.
    get pledgedSrcSize() {
      Atomics.store(flags, 0, 1);
      Atomics.notify(flags, 0);
      Atomics.wait(flags, 1, 0);
      return 1;
    },
  };
  for (;;) {
    zstdCompressSync("a", options);
    Atomics.add(flags, 2, 1);
  }
});
