import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { DEMANGLER_FILE, ProfileNames } from "@hearth/elf/names";

/** All tasks of a thread share the demangler and the names that it has seen. */
export const profileNames = new ProfileNames(() =>
  readFileSync(createRequire(import.meta.url).resolve(DEMANGLER_FILE)),
);
