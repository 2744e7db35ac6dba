/**
 * Services that have the same profile types have the same label sets, except for their own name. A
 * template stands for such label sets. Its text is a JSON list with one list per set, in which
 * names and values alternate, and `null` takes the place of the service's name.
 */
import { DataLossError } from "@hearth/errors";
import type { Label, Labels } from "@hearth/labels";
import { ByteCache } from "@hearth/runtime";

import type { DatasetMeta } from "../block-meta.ts";
import { namesProblem } from "../indexed-labels.ts";

export interface LabelTemplate {
  /** A string is the name of a label whose value is the service's name. */
  readonly sets: readonly (readonly (Label | string)[])[];
  /** The number of sets plus the number of their labels. */
  readonly entryCount: number;
}

/** The same few templates recur in nearly all blocks, so we parse each only once. */
const parsed = new ByteCache<LabelTemplate>(2 * 2 ** 20);
/** The estimated memory of a parsed template and its text, per character of the text. */
const BYTES_PER_CHARACTER = 8;

export function templateTextOf({ service, labelSets }: Pick<DatasetMeta, "service" | "labelSets">): string {
  const sets = labelSets.map((labels) => {
    const parts: (string | null)[] = [];
    for (const { name, value } of labels)
      parts.push(name.toWellFormed(), value === service ? null : value.toWellFormed());
    return parts;
  });
  return JSON.stringify(sets);
}

/**
 * Parses the text of a template. Equal texts usually give the same object.
 *
 * @throws {DataLossError} if the text is not a template, or the metastore would reject its labels.
 */
export function parseTemplate(text: string): LabelTemplate {
  const known = parsed.get(text);
  if (known) return known;
  const sets = listOf(parseJson(text)).map(parseSet);
  const template = { sets, entryCount: sets.reduce((sum, set) => sum + 1 + set.length, 0) };
  if (namesProblem({ service: "", labelSets: fillTemplate(template, "") }) !== undefined) throw invalid();
  parsed.set(text, template, text.length * BYTES_PER_CHARACTER);
  return template;
}

/** Returns the label sets that a template stands for in the given service. */
export function fillTemplate({ sets }: Pick<LabelTemplate, "sets">, service: string): Labels[] {
  return sets.map((set) =>
    set.map((label) => (typeof label === "string" ? { name: label, value: service } : label)),
  );
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw invalid();
  }
}

function parseSet(json: unknown): (Label | string)[] {
  const parts = listOf(json);
  const labels: (Label | string)[] = [];
  for (let at = 0; at < parts.length; at += 2) {
    const name = stringOf(parts[at]);
    labels.push(parts[at + 1] === null ? name : { name, value: stringOf(parts[at + 1]) });
  }
  return labels;
}

function listOf(json: unknown): readonly unknown[] {
  if (!Array.isArray(json)) throw invalid();
  return json;
}

/** Half of a surrogate pair is rejected, because it would not survive being stored as UTF-8. */
function stringOf(json: unknown): string {
  if (typeof json !== "string" || !json.isWellFormed()) throw invalid();
  return json;
}

function invalid(): DataLossError {
  return new DataLossError("block: packed metadata has invalid label sets");
}
