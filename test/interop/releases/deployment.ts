import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { install } from "../clients/installation.ts";
import { runCommands } from "../clients/shell.ts";
import type { Run } from "./plan.ts";
import type { Change, Service } from "./service.ts";

const BUILD_TIMEOUT_MS = 10 * 60_000;

/** One build of a service, ready to start. */
export interface Deployment {
  readonly service: Pick<Service, "name" | "start" | "endpoints">;
  readonly dir: string;
  readonly installedDir: string;
}

export function sourceDirOf(service: Service): string {
  return join(import.meta.dirname, "programs", service.name);
}

/**
 * Builds a service in `cacheDir/folder/SERVICE`, and replaces what was there. All recorded builds
 * use one folder, because a real service keeps its paths from one release to the next.
 */
export async function deploy(
  service: Service,
  build: Pick<Run, "change" | "addedLines">,
  { cacheDir, folder }: { readonly cacheDir: string; readonly folder: string },
  signal: AbortSignal,
): Promise<Deployment> {
  const { name, tools, download } = service;
  const sourceDir = sourceDirOf(service);
  const installedDir = await install({ name, sourceDir, tools, download }, join(cacheDir, "deps"), signal);
  const dir = join(cacheDir, folder, name);
  rmSync(dir, { recursive: true, force: true });
  cpSync(sourceDir, dir, { recursive: true });
  const { change } = build;
  if (change) editFile(join(dir, change.file), (text) => applyChange(text, change));
  for (const file of globSync(`**/*${service.sourceExtension}`, { cwd: dir }))
    editFile(join(dir, file), (text) => "\n".repeat(build.addedLines) + text);
  const options = { dir, timeoutMs: BUILD_TIMEOUT_MS, env: { INSTALLED: installedDir } };
  await runCommands(service.build, options, signal);
  return { service, dir, installedDir };
}

/** @throws if the text to replace does not occur exactly once. */
export function applyChange(source: string, change: Change): string {
  const parts = source.split(change.before);
  if (parts.length !== 2)
    throw new Error(
      `the text that ${change.name} replaces occurs ${parts.length - 1} times in ${change.file}`,
    );
  return parts.join(change.after);
}

function editFile(path: string, edit: (text: string) => string): void {
  writeFileSync(path, edit(readFileSync(path, "utf8")));
}
