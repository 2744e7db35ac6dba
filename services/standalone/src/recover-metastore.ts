/** Restarts a metastore group from a single surviving node. */
import { runCommand } from "./command.ts";
import { recoverHelpText, recoverSchemas } from "./recover/recover-settings.ts";
import { runRecover } from "./recover/run-recover.ts";

await runCommand(
  {
    name: "recover-metastore",
    schemas: recoverSchemas,
    helpText: recoverHelpText,
    stopMessage: "stopped; nothing was changed",
    run: (settings, { server }, stop) => runRecover(settings, server, process.stdout, stop),
  },
  process,
);
