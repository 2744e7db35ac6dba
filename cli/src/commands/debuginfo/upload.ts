import { CanceledError } from "@hearth/errors";
import { systemClock, systemRandom } from "@hearth/runtime";
import { Argument } from "commander";
import { connect, serverOptions, type ServerFlags } from "../../client/connection.ts";
import { EXIT, stopSignal, UsageError } from "../../command.ts";
import { defineCommand } from "../../define-command.ts";
import { findDebugFiles } from "./find-files.ts";
import { uploadFiles } from "./upload-files.ts";

export const run = defineCommand<ServerFlags>({
  description:
    "Uploads binaries and debug files, so that the addresses in their profiles get names (docs/guides/debug-files.md). Files that the server already has are skipped.",
  arguments: [new Argument("<paths...>", "ELF files, or folders to search for them")],
  options: serverOptions("write"),
  examples: ["debuginfo upload build/shop", "debuginfo upload /usr/lib/debug"],
  async run(paths, flags, context) {
    const { host, pathOf, terminal } = context;
    const api = connect(flags, "write", context);
    const files = await findDebugFiles(paths.map(pathOf));
    if (files.length === 0)
      throw new UsageError(`found no executable, library or debug file in ${paths.join(", ")}`);
    const deps = { api, clock: systemClock, random: systemRandom, out: terminal.lines };
    const counts = await uploadFiles(files, deps, stopSignal(host, new CanceledError("stopped")));
    terminal.result(counts);
    return counts.failed > 0 ? EXIT.failure : EXIT.success;
  },
});
