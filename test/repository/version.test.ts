import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { runHearth } from "../faults/rebuild/rebuild-command.ts";

const read = (path: string): string => readFileSync(join(import.meta.dirname, "..", "..", path), "utf8");
const { version } = JSON.parse(read("package.json")) as { version: string };

describe("the version in package.json (see docs/internals/releasing.md)", () => {
  it.each([
    { path: "package-lock.json", pattern: /"name": "hearth",\s+"version": "(.+)"/gu },
    { path: "Dockerfile", pattern: /^ARG VERSION=(.+)/gmu },
    { path: "deploy/helm/hearth/Chart.yaml", pattern: /^(?:version|appVersion): (.+)/gmu },
    { path: "deploy/kubernetes/single-binary.yaml", pattern: /image: "?hearth:([^"\s]+)/gu },
    { path: "deploy/kubernetes/microservices.yaml", pattern: /image: "?hearth:([^"\s]+)/gu },
  ])("is the one in $path", ({ path, pattern }) => {
    const found = [...read(path).matchAll(pattern)].map(([, copy]) => copy);
    expect(new Set(found)).toEqual(new Set([version]));
  });

  it("is the one that the command prints", async () => {
    expect(await runHearth(["-version"])).toMatchObject({ stdout: `hearth, version ${version}\n` });
  });
});
