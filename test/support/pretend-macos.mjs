// Preloaded into a process and its worker threads, to take away what only Linux has. It finds code
// that needs those files, but cannot show how the kernel of macOS behaves.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";

const LINUX_ONLY = /^\/(?:proc|sys|dev\/shm)(?:\/|$)/u;

// The native modules must still load their builds for this machine.
process.env["npm_config_platform"] = process.platform;
Object.defineProperty(process, "platform", { value: "darwin" });
os.platform = () => "darwin";
process.constrainedMemory = () => 0;

for (const name of ["access", "lstat", "mkdir", "open", "readdir", "readFile", "readlink", "stat"]) {
  hide(fs, name);
  hide(fs, `${name}Sync`);
  hide(fs.promises, name);
}
hide(fs, "existsSync");
syncBuiltinESMExports();

function hide(owner, name) {
  const original = owner[name];
  owner[name] = (path, ...rest) => original(LINUX_ONLY.test(path) ? `/no-such-folder${path}` : path, ...rest);
}
