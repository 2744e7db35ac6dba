import { cpSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { systemClock } from "@hearth/runtime";

import { findProgram, runProgram } from "../../support/commands.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

export interface Images {
  readonly current: string;
  readonly earlier: string;
  readonly tools: string;
  /** Only one scenario needs this image, so it is built on demand. */
  readonly provideCollector: () => Promise<string>;
}

/**
 * Returns the container images for the test, building any that are not specified by an environment
 * variable.
 *
 * @param earlierFolder - the sources of the version to upgrade from.
 */
export async function provideImages(env: NodeJS.ProcessEnv, earlierFolder: string): Promise<Images> {
  return {
    tools: env["TOOLS_IMAGE"] ?? (await buildPrepared(env, "hearth-test-tools", copyTools)),
    current: env["HEARTH_IMAGE"] ?? (await build(env, "hearth", ROOT)),
    earlier: env["EARLIER_IMAGE"] ?? (await build(env, "hearth-earlier", earlierFolder)),
    provideCollector: () => provideCollectorImage(env),
  };
}

/**
 * Returns a stand-in for the eBPF profiler's image. It is built from the same Go modules, and can
 * also receive OTLP.
 */
async function provideCollectorImage(env: NodeJS.ProcessEnv): Promise<string> {
  return env["COLLECTOR_IMAGE"] ?? (await buildPrepared(env, "hearth-test-collector", compileCollector));
}

/** Returns the Helm values that select `image`, which must have the form `repository:tag`. */
export function imageValues(image: string, section = "pyroscope"): Record<string, string> {
  const [, repository, tag] = /^(.+):([^:/]+)$/u.exec(image) ?? [];
  if (!repository || !tag) throw new Error(`an image must be named repository:tag: got=${image}`);
  return { [`${section}.image.repository`]: repository, [`${section}.image.tag`]: tag };
}

async function build(env: NodeJS.ProcessEnv, name: string, folder: string): Promise<string> {
  // Give every build a unique tag, because Kubernetes nodes cache images by tag.
  const image = `${name}:test-${systemClock.nowMs()}`;
  const command = (env["IMAGE_BUILD"] ?? "docker build").replace(/ build$/u, " build --tag");
  await runProgram("sh", ["-c", `${command} "$@"`, "sh", image, folder]);
  return image;
}

async function buildPrepared(
  env: NodeJS.ProcessEnv,
  name: string,
  prepare: (folder: string) => unknown,
): Promise<string> {
  const folder = temporaryFolder("image");
  try {
    await prepare(folder.path);
    return await build(env, name, folder.path);
  } finally {
    folder.remove();
  }
}

function copyTools(folder: string): void {
  const s3Server = findProgram("versitygw");
  if (s3Server === undefined)
    throw new Error(
      "versitygw is not installed; run: go install github.com/versity/versitygw/cmd/versitygw@latest",
    );
  cpSync(join(import.meta.dirname, "tools"), folder, { recursive: true });
  // `npm run tools` installs a link, which the option `dereference` mistakes for a folder.
  cpSync(realpathSync(s3Server), join(folder, "versitygw"));
}

async function compileCollector(folder: string): Promise<void> {
  const sources = join(ROOT, "test", "interop", "clients", "programs", "otlp", "collector");
  const build = ["go", "-C", sources, "build", "-buildvcs=false", "-o", join(folder, "collector")];
  await runProgram("env", ["GOOS=linux", "CGO_ENABLED=0", ...build]);
  writeFileSync(join(folder, "Dockerfile"), 'FROM scratch\nCOPY collector /\nENTRYPOINT ["/collector"]\n');
}
