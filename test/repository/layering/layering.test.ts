import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { LAYERS } from "./layers.ts";
import { rules } from "./rules.ts";
import { sourceFacts } from "./source-facts.ts";
import { readDeclared, readPackages, type Package } from "./workspace.ts";

const root = join(import.meta.dirname, "..", "..", "..");
const packages = readPackages(root);

describe("the repository", () => {
  it.each(Object.entries(rules))("%s", (_name, rule) => {
    expect(rule(packages)).toEqual([]);
  });

  it("has a lock file that matches the dependencies of each package", () => {
    const outdated = readDeclared(root).filter(
      ({ manifest, lock }) => JSON.stringify(sorted(manifest)) !== JSON.stringify(sorted(lock)),
    );
    expect(outdated).toEqual([]);
  });

  it("depends on the packages that the design prescribes", () => {
    const declared = new Set(readDeclared(root).flatMap(({ manifest }) => Object.keys(manifest)));
    // Jest is prescribed too, and runs this test.
    const prescribed = [
      "@bufbuild/protobuf",
      "@connectrpc/connect-fastify",
      "@opentelemetry/api",
      "fastify",
      "hyparquet",
      "hyparquet-writer",
      "level",
      "minio",
      "prom-client",
      "winston",
    ];
    expect(prescribed.filter((name) => !declared.has(name))).toEqual([]);
  });
});

describe("the documentation", () => {
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  const architecture = read("docs/internals/architecture.md");

  it.each(["base", "data", "process", "shared"] as const)("lists the libraries of the layer %s", (layer) => {
    const row = architecture.split("\n").find((line) => line.startsWith(`| ${layer} `));
    expect(row?.match(/(?<=`)[\w-]+(?=`)/gu)).toEqual(LAYERS[layer]);
  });

  it("names every service in docs/internals/architecture.md", () => {
    const services = packages.filter(({ kind }) => kind === "service").map(({ folder }) => folder);
    expect(services.filter((folder) => !architecture.includes(`\`${folder}\``))).toEqual([]);
  });

  it("names the entry file of every worker thread in docs/internals/threads.md", () => {
    const entries = packages
      .filter(({ kind }) => kind !== "lib")
      .flatMap(({ files }) => files)
      .filter(({ path, isTest }) => !isTest && /\b(?:workerTask|serveCalls)\(/u.test(read(path)))
      .map(({ path }) => path);
    const listed = read("docs/internals/threads.md").match(/(?<=`)services\/\S+\.ts(?=`)/gu);
    expect(listed?.sort()).toEqual(entries.sort());
  });
});

describe("the rules", () => {
  it.each([
    {
      rule: "packages import only from their own layer and those below",
      packages: [lib("tree", { sources: ['import { retry } from "@hearth/rpc";'] })],
      violation: "libs/tree/src/file.ts (layer data) imports @hearth/rpc (layer process)",
    },
    {
      rule: "packages import only from their own layer and those below",
      packages: [lib("rpc", { sources: ['import { Tree } from "@hearth/tree";'] })],
      violation: "libs/rpc/src/file.ts (layer process) imports @hearth/tree (layer data)",
    },
    {
      rule: "packages import only from their own layer and those below",
      packages: [lib("rpc", { sources: ['import { buildPprof } from "@hearth/testing";'] })],
      violation: "libs/rpc/src/file.ts is not a test, but imports @hearth/testing",
    },
    {
      rule: "only tenancy and clients know the tenant header",
      packages: [lib("server", { sources: ['const tenant = headers["X-Scope-OrgID"];'] })],
      violation: "libs/server/src/file.ts names the tenant header",
    },
    {
      rule: "packages never import each other in a cycle",
      packages: [
        lib("tree", { sources: ['import type { Block } from "@hearth/block";'] }),
        lib("block", { sources: ['export { Tree } from "@hearth/tree";'] }),
      ],
      violation: "tree → block → tree",
    },
    {
      rule: "files of a package never import each other in a cycle",
      packages: [files("metastore", { "a/one.ts": "../b/two.ts", "b/two.ts": "../a/one.ts" })],
      violation:
        "import cycle: services/metastore/src/a/one.ts → services/metastore/src/b/two.ts → services/metastore/src/a/one.ts",
    },
    {
      rule: "folders of a package never import each other in a cycle",
      packages: [
        files("metastore", {
          "a/one.ts": "../b/two.ts",
          "a/four.ts": "./one.ts",
          "b/three.ts": "../a/four.ts",
        }),
      ],
      violation:
        "import cycle: services/metastore/src/a → services/metastore/src/b → services/metastore/src/a " +
        "(services/metastore/src/a/one.ts imports services/metastore/src/b/two.ts; ",
    },
    {
      rule: "only tests import test doubles",
      packages: [service("metastore", { sources: ['import { x } from "@hearth/raft-node/testing";'] })],
      violation: "services/metastore/src/file.ts is not a test, but imports @hearth/raft-node/testing",
    },
    {
      rule: "services never import each other",
      packages: [
        service("metastore", {}),
        service("distributor", { sources: ['const it = await import("@hearth/metastore");'] }),
      ],
      violation: "services/distributor/src/file.ts imports the service metastore",
    },
    {
      rule: "services never import each other",
      packages: [service("metastore", {}), cli({ sources: ['import "@hearth/metastore";'] })],
      violation: "cli/src/file.ts imports the service metastore",
    },
    {
      rule: "services never import each other",
      packages: [cli({}), service("standalone", { sources: ['import "@hearth/cli";'] })],
      violation: "services/standalone/src/file.ts imports the command",
    },
    {
      rule: "services never import each other",
      packages: [
        { ...service("ui", {}, "ui"), kind: "ui" as const },
        service("standalone", { sources: ['import { renderUiPage } from "@hearth/ui";'] }),
      ],
      violation: "services/standalone/src/file.ts imports the service ui",
    },
    ...["@hearth/findings/verdicts", "@hearth/reports", "@hearth/limits"].map((imported) => ({
      rule: "the database never imports findings",
      packages: [
        lib("limits", { sources: ['import "@hearth/reports";'] }),
        lib("reports", { sources: ['import type { Finding } from "@hearth/findings";'] }),
        service("query-frontend", { sources: [`import "${imported}";`] }),
      ],
      violation: `services/query-frontend/src/file.ts depends on @hearth/findings by importing ${imported}`,
    })),
    {
      rule: "the composition root has no features of its own",
      packages: [service("standalone", { sources: ["const service = implement(Version, {});"] })],
      violation: "services/standalone/src/file.ts implements an RPC or a route",
    },
    {
      rule: "the composition root has no features of its own",
      packages: [service("standalone", { sources: ['import { Tree } from "@hearth/tree";'] })],
      violation: "services/standalone/src/file.ts imports @hearth/tree",
    },
    {
      rule: "pure libraries do no I/O",
      packages: [lib("block", { sources: ['import { open } from "node:fs/promises";'] })],
      violation: "libs/block/src/file.ts imports node:fs/promises",
    },
    {
      rule: "packages are imported by name, not by path",
      packages: [lib("block", { sources: ['import { x } from "../../tree/src/tree.ts";'] })],
      violation: "libs/block/src/file.ts imports a file of another package: libs/tree/src/tree.ts",
    },
    {
      rule: "packages are imported by name, not by path",
      packages: [lib("block", { sources: ['import { x } from "@hearth/tree/src/tree.ts";'] })],
      violation: "libs/block/src/file.ts imports an internal file of a package: @hearth/tree/src/tree.ts",
    },
    {
      rule: "imported packages are declared in package.json",
      packages: [lib("block", { sources: ['import "hyparquet/deep";'] })],
      violation: "libs/block/src/file.ts imports hyparquet, which is missing from dependencies of libs/block",
    },
    {
      rule: "declared packages are imported",
      packages: [lib("block", { dependencies: ["hyparquet"], sources: ["// hyparquet"] })],
      violation: "libs/block declares hyparquet, but does not import it",
    },
    {
      rule: "time, randomness, timers, environment and terminal are injected",
      packages: [lib("block", { sources: ["const now = () => Date.now();"] })],
      violation: "libs/block/src/file.ts uses Date.now",
    },
    ...[
      'import { Pool } from "undici";',
      'import https from "node:https";',
      'import("node:http2");',
      "fetch(url);",
      "start({ fetch });",
      "globalThis.fetch(url);",
    ].map((source) => ({
      rule: "HTTP clients come from one factory",
      packages: [service("ruler", { sources: [source] })],
      violation: "services/ruler/src/file.ts has its own HTTP client",
    })),
  ])("report violations: $violation", ({ rule, packages, violation }) => {
    expect(rules[rule]?.(packages)).toContainEqual(expect.stringContaining(violation));
  });
});

describe("sourceFacts", () => {
  it.each([
    { source: "process.env['A']", uses: ["process.env"] },
    { source: "console.log(1); console.warn(2)", uses: ["console.log", "console.warn"] },
    { source: "setTimeout(f, 1)", uses: ["setTimeout"] },
    { source: "new Date()", uses: ["new Date()"] },
    { source: "new Date(stampMs)", uses: [] },
    { source: "import { randomUUID, createHash } from 'node:crypto'", uses: ["randomUUID of node:crypto"] },
    {
      source: "import { setTimeout as sleep } from 'node:timers/promises'",
      uses: ["setTimeout of node:timers/promises"],
    },
    { source: "server.setTimeout(72_000); // Math.random()", uses: [] },
    { source: "const text = 'Date.now'", uses: [] },
  ])("$source uses $uses", ({ source, uses }) => {
    expect(sourceFacts(source).ambientUses).toEqual(uses);
  });
});

interface Sketch {
  readonly dependencies?: readonly string[];
  readonly sources?: readonly string[];
}

function cli(sketch: Sketch): Package {
  return { ...service("cli", sketch, "cli"), kind: "cli" };
}

function lib(name: string, sketch: Sketch): Package {
  return { ...service(name, sketch, `libs/${name}`), kind: "lib" };
}

/**
 * Creates a fake service package. `imports` maps the path of each file, relative to `src/`, to the
 * one module that the file imports.
 */
function files(name: string, imports: Readonly<Record<string, string>>): Package {
  const paths = Object.entries(imports).map(([path, imported]) => ({
    path: `services/${name}/src/${path}`,
    isTest: false,
    ...sourceFacts(`import "${imported}";`),
  }));
  return { ...service(name, {}), files: paths };
}

function service(name: string, sketch: Sketch, folder = `services/${name}`): Package {
  const { dependencies = [], sources = [] } = sketch;
  const files = sources.map((source) => ({
    path: `${folder}/src/file.ts`,
    isTest: false,
    ...sourceFacts(source),
  }));
  return { name, folder, kind: "service", entries: ["."], dependencies, devDependencies: [], files };
}

function sorted(versions: Readonly<Record<string, string>>): [string, string][] {
  return Object.entries(versions).sort(([a], [b]) => (a < b ? -1 : 1));
}
