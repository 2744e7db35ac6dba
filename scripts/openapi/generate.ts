/**
 * Generates docs/reference/openapi.yaml from the public RPC services of proto/ and the two YAML
 * files in this folder. With `--check`, it writes nothing and fails if the file is stale.
 *
 * The maintained generators for Connect are Go programs, which npm cannot install.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { createFileRegistry, type FileRegistry, fromBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { parse, stringify } from "yaml";

import { MessageSchemas } from "./message-schemas.ts";
import { publicServiceNames } from "./public-services.ts";
import { type Paths, withRejections } from "./rejections.ts";
import { servicePaths, serviceTag } from "./rpc-operations.ts";

interface PlainRoutes {
  readonly tags: readonly object[];
  readonly paths: Paths;
}

const ROOT = join(import.meta.dirname, "..", "..");
const TARGET = join(ROOT, "docs", "reference", "openapi.yaml");
const HEADING = "# Generated from proto/ and scripts/openapi/ by `npm run generate`. Do not edit.\n";

const wanted =
  HEADING + stringify(describeApi(compileProtos()), { lineWidth: 100, aliasDuplicateObjects: false });
if (!process.argv.includes("--check")) {
  writeFileSync(TARGET, wanted);
} else if (readFileSync(TARGET, "utf8") !== wanted) {
  process.stderr.write("docs/reference/openapi.yaml is stale: run npm run generate\n");
  process.exitCode = 1;
}

/** Compiles the `.proto` files again, because the descriptors in `libs/proto` have no comments. */
function compileProtos(): FileRegistry {
  const buf = join(ROOT, "node_modules", "@bufbuild", "buf", "bin", "buf");
  const args = [buf, "build", "--as-file-descriptor-set", "--output", "-"];
  const bytes = execFileSync(process.execPath, args, { cwd: ROOT, maxBuffer: 2 ** 26 });
  return createFileRegistry(fromBinary(FileDescriptorSetSchema, bytes));
}

function describeApi(registry: FileRegistry): object {
  const text = readFileSync(join(import.meta.dirname, "plain-routes.yaml"), "utf8");
  const base = parse(text, { merge: true }) as PlainRoutes;
  const components = parse(readFileSync(join(import.meta.dirname, "components.yaml"), "utf8")) as {
    schemas: object;
  };
  const schemas = new MessageSchemas();
  const services = publicServiceNames().map((name) => {
    const service = registry.getService(name);
    if (!service) throw new Error(`the chart's routes.yaml names a service that proto/ lacks: ${name}`);
    return service;
  });
  const rpcPaths = services.flatMap((service) => servicePaths(service, schemas));
  // Plain routes may respond with messages too.
  for (const [, name = ""] of text.matchAll(/#\/components\/schemas\/([\w.]+)/gu)) {
    const message = registry.getMessage(name);
    if (message) schemas.refer(message);
  }
  return {
    ...base,
    tags: [...base.tags, ...services.map(serviceTag)],
    paths: withRejections({
      ...base.paths,
      ...(Object.fromEntries(rpcPaths.filter(([path]) => !(path in base.paths))) as Paths),
    }),
    components: { ...components, schemas: { ...components.schemas, ...schemas.all } },
  };
}
