/**
 * The entry point of `rebuild-index`, which registers every block in the bucket with the metastore.
 */
import { runCommand } from "./command.ts";
import { rebuildHelpText, rebuildSchemas } from "./rebuild/rebuild-settings.ts";
import { runRebuild } from "./rebuild/run-rebuild.ts";

await runCommand(
  {
    name: "rebuild-index",
    schemas: rebuildSchemas,
    helpText: rebuildHelpText,
    stopMessage: "stopped; run the command again to continue",
    run: (settings, search, stop) => runRebuild(settings, search, process, stop),
  },
  process,
);
