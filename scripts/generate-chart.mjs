// Reads the Helm chart's values.yaml and generates values.schema.json and the table in the chart's
// README. With --check, the script writes nothing and fails if either file is stale.
//
// In values.yaml, every key in a block-style map must have a comment, and the schema rejects
// unknown keys in such maps. Flow-style maps (`{…}`) accept any key, because they are passed
// through to Kubernetes or Hearth. A key's schema is derived from its default value, and can be
// overridden with a comment line of the form `@schema {…}`.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMap, isSeq, parse, parseDocument } from "yaml";

const CHART = join(import.meta.dirname, "..", "deploy", "helm", "hearth");
const TABLE_MARK = "<!-- The rest is generated from values.yaml by `npm run generate -- chart`. -->";
const ANNOTATION = "@schema ";
/**
 * The first of the `pyroscope` keys in values.yaml that individual components can override. All
 * keys listed after it can be overridden too.
 */
const FIRST_COMPONENT_KEY = "replicaCount";

const read = (name) => readFileSync(join(CHART, name), "utf8");
const values = entriesOf(parseDocument(read("values.yaml")).contents, "");
const files = {
  "values.schema.json": `${JSON.stringify(chartSchema(), undefined, 2)}\n`,
  "README.md": `${read("README.md").split(TABLE_MARK)[0]}${TABLE_MARK}\n${values.map(section).join("")}`,
};

for (const [name, wanted] of Object.entries(files)) {
  if (!process.argv.includes("--check")) {
    writeFileSync(join(CHART, name), wanted);
  } else if (read(name) !== wanted) {
    process.stderr.write(`the chart's ${name} is stale: run npm run generate -- chart\n`);
    process.exitCode = 1;
  }
}

function entriesOf(map, prefix) {
  return map.items.map(({ key, value }, index) => {
    const path = prefix + key.value;
    // If a comment precedes the first key of a map, the YAML parser attaches the comment to the map
    // rather than to the key. Check both places.
    const comment = key.commentBefore ?? (index === 0 ? map.commentBefore : undefined) ?? "";
    // An empty line separates the file's header from the comment of the first key.
    const lines = comment
      .trim()
      .split("\n\n")
      .at(-1)
      .split("\n")
      .map((line) => line.trim());
    const description = lines.filter((line) => !line.startsWith(ANNOTATION)).join(" ");
    if (description === "") throw new Error(`values.yaml needs a comment above ${path}`);
    const annotation = lines.find((line) => line.startsWith(ANNOTATION));
    const overrides = annotation && parse(annotation.slice(ANNOTATION.length));
    const children = isMap(value) && !value.flow ? entriesOf(value, `${path}.`) : undefined;
    return { name: key.value, path, description, overrides, value, children };
  });
}

function chartSchema() {
  const { children } = values.find(({ name }) => name === "pyroscope");
  const overridable = children.slice(children.findIndex(({ name }) => name === FIRST_COMPONENT_KEY));
  const component = objectSchema(overridable, ({ name }) => ({
    $ref: `#/properties/pyroscope/properties/${name}`,
  }));
  const root = objectSchema(values, schemaOf);
  root.properties.enabled = {
    description: "Lets a parent chart turn this chart on and off.",
    type: "boolean",
  };
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    ...root,
    definitions: { component: { ...component, type: ["object", "null"] } },
  };
}

function objectSchema(entries, propertyOf) {
  const properties = Object.fromEntries(entries.map((entry) => [entry.name, propertyOf(entry)]));
  return { type: "object", additionalProperties: false, properties };
}

function schemaOf({ description, overrides, value, children }) {
  return { description, ...(children ? objectSchema(children, schemaOf) : typeOf(value)), ...overrides };
}

function typeOf(node) {
  if (isMap(node)) return { type: ["object", "null"] };
  if (isSeq(node)) return { type: ["array", "null"] };
  return typeof node.value === "number" ? { type: "integer", minimum: 0 } : { type: typeof node.value };
}

function section(entry) {
  const table = ["| Value | Default | Meaning |", "| --- | --- | --- |", ...rowsOf(entry)];
  return `\n### ${entry.name}\n\n${table.join("\n")}\n`;
}

function rowsOf({ path, description, value, children }) {
  if (children) return [`| **\`${path}\`** | | ${description} |`, ...children.flatMap(rowsOf)];
  return [`| \`${path}\` | \`${JSON.stringify(value).replaceAll(",", ", ")}\` | ${description} |`];
}
