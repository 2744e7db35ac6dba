/**
 * Builds the manual in docs/ into a site with navigation and search, in site/dist. The first run
 * installs the generator. A dead link fails the build.
 *
 *   npm run site -- [--base /PATH/]
 *   npm run site -- serve [--port 4173]
 *
 * `serve` builds the site and then serves it. --base is the path under which it will be hosted.
 */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";

import { collectSite, IMAGE } from "../site/pages.ts";
import { brokenReferences } from "../test/support/markdown-references.ts";
import { repositoryFiles } from "../test/support/repository-files.ts";
import { ROOT, runEntryPoint, runNode } from "./entry-points.mjs";

const SITE = join(ROOT, "site");
const STAGE = join(SITE, ".cache", "pages");
const VITEPRESS = "site/node_modules/vitepress/bin/vitepress.js";

/** Users and operators need these pages, whether or not the manual links to them. */
const OTHER_PAGES = ["CHANGELOG.md", "SECURITY.md", "deploy/helm/hearth/README.md", "examples/README.md"];

process.exitCode = main();

function main() {
  const { values, positionals } = parseArgs({
    options: { base: { type: "string", default: "/" }, port: { type: "string", default: "4173" } },
    allowPositionals: true,
  });
  if (positionals.some((word) => word !== "serve")) {
    console.error("unknown command; see npm run site -- --help");
    return 2;
  }
  const common = [SITE, "--base", values.base];
  const status = stage() || install() || runNode([VITEPRESS, "build", ...common]);
  if (status !== 0 || positionals.length === 0) return status;
  return runEntryPoint({ file: VITEPRESS }, ["preview", ...common, "--port", values.port]);
}

/** Writes the generator's input, and returns an exit code. */
function stage() {
  const paths = repositoryFiles();
  const read = (path) => readFileSync(join(ROOT, path));
  const manual = paths.filter((path) => path.startsWith("docs/") && path.endsWith(".md"));
  const markdown = paths.map((path) => [path, path.endsWith(".md") ? read(path).toString() : undefined]);
  // VitePress checks that the pages exist, but not their anchors.
  const broken = brokenReferences(new Map(markdown));
  for (const link of broken) console.error(`dead reference in ${link}`);
  if (broken.length > 0) return 1;

  const { pages, copies } = collectSite({ paths, read }, [...manual, ...OTHER_PAGES]);
  rmSync(STAGE, { recursive: true, force: true });
  for (const [place, text] of pages) {
    mkdirSync(dirname(join(STAGE, place)), { recursive: true });
    writeFileSync(join(STAGE, place), text);
  }
  for (const [place, path] of copies.set("mark.svg", "ui/src/styles/mark.svg")) {
    cpSync(join(ROOT, path), join(STAGE, "public", place));
    // The generator looks for an image next to the page that shows it.
    if (IMAGE.test(path)) cpSync(join(ROOT, path), join(STAGE, place));
  }
  return 0;
}

/** Installs the generator unless it matches the lock file, and returns an exit code. */
function install() {
  const lock = readFileSync(join(SITE, "package-lock.json"));
  const installed = join(SITE, "node_modules", ".hearth-lock");
  if (existsSync(installed) && lock.equals(readFileSync(installed))) return 0;
  console.error("hearth: installing the site's generator with npm ci ...");
  const { status } = spawnSync(
    "npm",
    ["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"],
    {
      cwd: SITE,
      stdio: "inherit",
      shell: process.platform === "win32",
    },
  );
  if (status === 0) writeFileSync(installed, lock);
  return status ?? 1;
}
