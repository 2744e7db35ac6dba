import { readdirSync } from "node:fs";
import { join } from "node:path";

export const REPOSITORY_ROOT = join(import.meta.dirname, "..", "..");

/** Tools create these folders, so their contents are not part of the project. */
const CREATED = /(?:^|\/)(?:\.cache|\.git|\.venv|node_modules|dist|coverage)$|^data$/u;

/** Lists the project's files, with paths from the root of the repository. */
export function repositoryFiles(folder = ""): string[] {
  return readdirSync(join(REPOSITORY_ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (CREATED.test(path)) return [];
    return entry.isDirectory() ? repositoryFiles(path) : [path];
  });
}
