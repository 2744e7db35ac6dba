import { CompactionService } from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { MAX_COMMAND_BYTES } from "../state/command-codec.ts";
import type { JobBroker } from "../leader/job-broker.ts";

/**
 * The maximum request size. Each request becomes a log command of about the same size, so this
 * limit is derived from the maximum command size.
 */
const READ_MAX_BYTES = MAX_COMMAND_BYTES + 1024;

/** Implements `CompactionService`, which assigns jobs to compaction workers. */
export function compactionService(deps: {
  broker: JobBroker;
  blockFormat: () => number;
}): ServiceRegistration {
  return implement(
    CompactionService,
    {
      pollJobs: async (request, context) => ({
        ...(await deps.broker.poll(request, context.signal)),
        blockFormat: deps.blockFormat(),
      }),
    },
    { readMaxBytes: READ_MAX_BYTES },
  );
}
