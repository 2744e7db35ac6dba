/**
 * Generates schemas for kubeconform. They are derived from pinned versions of the Go modules that
 * define the Kubernetes APIs. We avoid kubeconform's default schemas because they are downloaded
 * from an unpinned branch on every run and do not cover custom resources.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { retry, systemClock, systemRandom } from "@hearth/runtime";
import { parse } from "yaml";

import { runProgram } from "../../support/commands.ts";

const KUBERNETES = "k8s.io/kubernetes@v1.34.4";
const GATEWAY_API = "sigs.k8s.io/gateway-api@v1.3.0";
const PROMETHEUS_OPERATOR = "github.com/prometheus-operator/prometheus-operator@v0.85.0";
const CUSTOM_RESOURCES = [
  [GATEWAY_API, "config/crd/standard/gateway.networking.k8s.io_httproutes.yaml"],
  [PROMETHEUS_OPERATOR, "example/prometheus-operator-crd/monitoring.coreos.com_servicemonitors.yaml"],
  [PROMETHEUS_OPERATOR, "example/prometheus-operator-crd/monitoring.coreos.com_prometheusrules.yaml"],
] as const;
const DRAFT = "http://json-schema.org/draft-04/schema#";
const DOWNLOAD_RETRIES = { attempts: 4, minBackoffMs: 2_000, maxBackoffMs: 20_000, isRetryable: () => true };

interface Schema {
  readonly type?: unknown;
  readonly format?: unknown;
  readonly properties?: unknown;
  readonly "x-kubernetes-group-version-kind"?: readonly { group: string; version: string; kind: string }[];
}

interface CustomResource {
  readonly group: string;
  readonly names: { readonly kind: string };
  readonly versions: readonly {
    readonly name: string;
    readonly schema: { readonly openAPIV3Schema: Schema };
  }[];
}

/**
 * Writes the JSON schemas to `folder`, and returns the value to pass to kubeconform's
 * `-schema-location` flag.
 */
export async function writeSchemas(folder: string): Promise<string> {
  const write = (name: string, schema: object): void =>
    writeFileSync(
      join(folder, `${name.toLowerCase()}.json`),
      JSON.stringify({ $schema: DRAFT, ...schema }, strict),
    );

  const openApi = await readFromModule(KUBERNETES, "api/openapi-spec/swagger.json");
  const { definitions } = JSON.parse(openApi) as { definitions: Record<string, Schema> };
  write("definitions", { definitions });
  for (const [name, schema] of Object.entries(definitions)) {
    for (const { group, version, kind } of schema["x-kubernetes-group-version-kind"] ?? []) {
      // The core API group has an empty name, so kubeconform uses the version in its place.
      write(`${group || version}-${version}-${kind}`, { $ref: `definitions.json#/definitions/${name}` });
    }
  }
  for (const [module, path] of CUSTOM_RESOURCES) {
    const { group, names, versions } = (parse(await readFromModule(module, path)) as { spec: CustomResource })
      .spec;
    for (const { name, schema } of versions) write(`${group}-${name}-${names.kind}`, schema.openAPIV3Schema);
  }
  return join(folder, "{{.Group}}-{{.ResourceAPIVersion}}-{{.ResourceKind}}.json");
}

/**
 * A `JSON.stringify` replacer that adjusts a schema. The adjusted schema rejects unknown fields,
 * and accepts numbers wherever the Kubernetes API server accepts them.
 */
function strict(key: string, value: Schema | null): unknown {
  if (key === "description" && typeof value === "string") return undefined;
  if (value?.format === "int-or-string" || key.endsWith(".Quantity")) return { type: ["string", "number"] };
  return value?.type === "object" && value.properties ? { additionalProperties: false, ...value } : value;
}

async function readFromModule(module: string, path: string): Promise<string> {
  const download = await retry(
    () => runProgram("go", ["mod", "download", "-json", module]),
    DOWNLOAD_RETRIES,
    { clock: systemClock, random: systemRandom },
    new AbortController().signal,
  );
  const { Dir } = JSON.parse(download) as { Dir: string };
  return readFileSync(join(Dir, path), "utf8");
}
