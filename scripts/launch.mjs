// The npm scripts start with `node scripts/launch.mjs [NODE FLAGS] FILE`. This file installs the
// packages, and then runs FILE with the Node 24 that is among them. In a fresh clone it runs on
// whichever Node version came with the user's npm, so it must remain plain JavaScript.
//
// `npm start` uses a `prestart` hook instead. A launcher that passes signals on could deliver one
// twice, and the server takes a second signal as the order to skip its clean shutdown.
import { spawn } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { delimiter, join } from "node:path";

import { ROOT, TOOLS_BIN, usageOf, wantsHelp } from "./entry-points.mjs";

const command = process.argv.slice(2);
const fileIndex = command.findIndex((arg) => !arg.startsWith("-"));
const [file, ...args] = command.slice(fileIndex);
const usage = wantsHelp(args) ? usageOf(file) : undefined;

if (usage === undefined) {
  // The scripts in this folder can print their help without the packages.
  const needsPackages = !(file.startsWith("scripts/") && wantsHelp(args.slice(0, 1)));
  if (needsPackages) await import("./ensure-installed.mjs");
  launch();
} else {
  process.stdout.write(usage);
}

function launch() {
  const packagesBin = join(ROOT, "node_modules", ".bin");
  process.env["PATH"] = [packagesBin, TOOLS_BIN, process.env["PATH"]].join(delimiter);
  const installed = join(packagesBin, "node");
  const node = existsSync(installed) ? realpathSync(installed) : process.execPath;
  // `execve` replaces this process and does not return. Windows and older Node versions lack it.
  if (process.platform !== "win32") process.execve?.(node, [node, ...command]);

  const child = spawn(node, command, { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  child.on("exit", (code) => process.exit(code ?? 1));
}
