import { readFileSync } from "node:fs";
import { join } from "node:path";

import { Ajv2020 } from "ajv/dist/2020.js";
import { parse } from "yaml";

export interface Parameter {
  readonly name: string;
  readonly in: "query" | "header" | "path";
  readonly example?: string | number;
}

export interface Operation {
  /** The HTTP method and the path, such as `GET /ready`. */
  readonly route: string;
  readonly operationId: string;
  readonly tags: readonly string[];
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}

type Content = Readonly<Record<string, { readonly schema?: object }>>;

interface Description {
  readonly tags: readonly { readonly name: string }[];
  readonly paths: Readonly<Record<string, Readonly<Record<string, Omit<Operation, "route">>>>>;
  readonly components: Readonly<Record<string, Readonly<Record<string, object>>>>;
}

const text = readFileSync(
  join(import.meta.dirname, "..", "..", "..", "docs", "reference", "openapi.yaml"),
  "utf8",
);

/**
 * The description, changed in two ways: a schema refers to another one by its bare name, and an
 * object may have only the listed properties, so that a misspelled name is an error.
 */
export const description = parse(text.replaceAll("#/components/schemas/", ""), (_, value: unknown) =>
  typeof value === "object" && value !== null && "type" in value && "properties" in value
    ? { ...value, additionalProperties: false }
    : value,
) as Description;

export const operations: readonly Operation[] = Object.entries(description.paths).flatMap(([path, item]) =>
  Object.entries(item).map(([method, { parameters = [], responses, ...operation }]) => ({
    ...operation,
    route: `${method.toUpperCase()} ${path}`,
    parameters: parameters.map(resolved),
    responses: Object.fromEntries(
      Object.entries(responses).map(([status, each]) => [status, resolved(each)]),
    ),
  })),
);

/** Ajv's strict mode rejects unknown keywords and references to missing schemas. */
export const ajv = new Ajv2020({
  schemas: description.components["schemas"] ?? {},
  allowUnionTypes: true,
  validateFormats: false,
});

/** Lists the ways in which a response differs from its description. */
export async function responseProblems({ responses }: Operation, response: Response): Promise<string[]> {
  const body = await response.text();
  const described = responses[response.status] ?? responses["default"];
  if (!described) return [`the status ${response.status} is not described`];
  if (body === "") return [];
  const [type = ""] = (response.headers.get("content-type") ?? "").split(";");
  const schema = described.content?.[type]?.schema;
  if (!schema) return [`the content type ${type} is not described for the status ${response.status}`];
  return ajv.validate(schema, type === "application/json" ? JSON.parse(body) : body)
    ? []
    : [`${ajv.errorsText()}: ${JSON.stringify(ajv.errors?.[0]?.params)}`];
}

/** Follows a reference to a parameter or a response. */
function resolved<T extends object>(value: T): T {
  if (!("$ref" in value)) return value;
  const [kind = "", name = ""] = String(value.$ref).split("/").slice(-2);
  const target = description.components[kind]?.[name];
  if (!target)
    throw new Error(`docs/reference/openapi.yaml refers to a missing component: ${String(value.$ref)}`);
  return target as T;
}
