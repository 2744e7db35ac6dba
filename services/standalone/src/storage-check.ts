/**
 * The entry point of `storage check`, which verifies that objects in the bucket can be written,
 * read, listed and deleted.
 */
import { runCommand } from "./command.ts";
import { commandSchemas } from "./maintenance/command-settings.ts";
import { runStorageCheck, storageCheckHelpText } from "./storage/run-storage-check.ts";

await runCommand(
  {
    name: "storage check",
    schemas: commandSchemas,
    helpText: storageCheckHelpText,
    stopMessage: "stopped",
    run: (settings, _search, stop) => runStorageCheck(settings.storage, process.stdout, stop),
  },
  process,
);
