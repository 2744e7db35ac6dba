/**
 * The entry point of `storage check`, which verifies that objects in the bucket can be written,
 * read, listed and deleted.
 */
import { runCommand } from "./command.ts";
import { schemas } from "./settings.ts";
import { runStorageCheck, storageCheckHelpText } from "./storage/run-storage-check.ts";

await runCommand(
  {
    name: "storage check",
    schemas,
    helpText: storageCheckHelpText,
    stopMessage: "stopped",
    run: (settings, stop) => runStorageCheck(settings.storage, process.stdout, stop),
  },
  process,
);
