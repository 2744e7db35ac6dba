/** Entry point of the worker threads that build segments. */
import { Arena } from "@hearth/columns";
import { buildSegment, type SegmentInput } from "@hearth/block";
import { releaseTransferred } from "@hearth/runtime";
import { transferring, workerTask } from "@hearth/worker-pool";

const arena = new Arena();

/**
 * Builds a segment and transfers its bytes back to the main thread. The input buffers were
 * transferred to this thread, so the task owns them.
 */
export const build = workerTask((input: SegmentInput) => {
  const built = buildSegment(input, arena);
  releaseTransferred(input.datasets.flatMap(({ batches }) => batches));
  return transferring(built, [built.bytes.buffer]);
});

/** Does nothing. Running this task forces a thread to start and to load this module. */
export const load = workerTask(() => undefined);
