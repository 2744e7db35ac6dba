import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { readGitHead } from "./git-head.ts";

/** Identifies the code that runs. A field that is not known is an empty string. */
export interface Build {
  /** The version in the root package.json, which is the only place where it is written by hand. */
  readonly version: string;
  /** The commit's hash. */
  readonly revision: string;
  readonly branch: string;
  /** This is always empty, so that the result of a build does not depend on who runs it. */
  readonly buildUser: string;
  /** The time of the commit that a bundle was built from. */
  readonly buildDate: string;
}

/** The bundler defines this. It does not exist when Node runs the sources. */
declare const BUNDLED_BUILD: Build | undefined;

export const thisBuild: Build = typeof BUNDLED_BUILD === "undefined" ? readClone() : BUNDLED_BUILD;

function readClone(): Build {
  const manifest = fileURLToPath(new URL("../../../package.json", import.meta.url));
  const { version } = JSON.parse(readFileSync(manifest, "utf8")) as { version: string };
  return { version, ...readGitHead(dirname(manifest)), buildUser: "", buildDate: "" };
}
