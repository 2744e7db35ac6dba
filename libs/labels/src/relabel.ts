import { createHash } from "node:crypto";
import { assertNever, InvalidArgumentError } from "@hearth/errors";
import type { RE2JS } from "re2js";
import { labelSet, type Label, type Labels } from "./label-set.ts";
import { compileEngine, compilePattern, type TextPredicate } from "./pattern.ts";

export type RelabelAction =
  | "replace"
  | "keep"
  | "drop"
  | "keepequal"
  | "dropequal"
  | "hashmod"
  | "labelmap"
  | "labeldrop"
  | "labelkeep"
  | "lowercase"
  | "uppercase";

/** A Prometheus-style relabeling rule, as it appears in the configuration. */
export interface RelabelRule {
  readonly action?: RelabelAction;
  readonly sourceLabels?: readonly string[];
  /** Joins the values of the source labels. Defaults to `;`. */
  readonly separator?: string;
  readonly targetLabel?: string;
  /**
   * The regular expression to match, in RE2 syntax. It is anchored at both ends, and `.` also
   * matches newlines. Defaults to `(.*)`.
   */
  readonly regex?: string;
  /** May refer to capture groups as `$1` or `${name}`. Defaults to `$1`. */
  readonly replacement?: string;
  readonly modulus?: number;
}

/** Whether the built-in relabeling rules run before the tenant's, after them, or not at all. */
export type DefaultRulesPosition = "first" | "last" | "disabled";

/**
 * The built-in relabeling rules. The first three remove the `godeltaprof_` prefix that Go's
 * delta-profiling library adds to profile names.
 *
 * The last two rules rename the CPU samples of a wall-clock profile to `process_cpu`. In practice
 * they have no effect, because the `__type__` label is only added after relabeling. Instead,
 * `renameWallCpu` in `@hearth/profile` does this renaming when the series are built.
 */
const DEFAULT_RELABEL_RULES: readonly RelabelRule[] = [
  {
    sourceLabels: ["__name__"],
    regex: "godeltaprof_(.*)",
    replacement: "$0",
    targetLabel: "__name_replaced__",
  },
  { sourceLabels: ["__name__"], regex: "godeltaprof_(.*)", replacement: "false", targetLabel: "__delta__" },
  { sourceLabels: ["__name__"], regex: "godeltaprof_(.*)", replacement: "$1", targetLabel: "__name__" },
  {
    sourceLabels: ["__name__", "__type__"],
    separator: "/",
    regex: "wall/cpu",
    replacement: "wall",
    targetLabel: "__name_replaced__",
  },
  {
    sourceLabels: ["__name__", "__type__"],
    separator: "/",
    regex: "wall/cpu",
    replacement: "process_cpu",
    targetLabel: "__name__",
  },
];

/** Combines a tenant's relabeling rules with the built-in rules. */
export function withDefaultRules(
  rules: readonly RelabelRule[],
  position: DefaultRulesPosition,
): readonly RelabelRule[] {
  switch (position) {
    case "first":
      return [...DEFAULT_RELABEL_RULES, ...rules];
    case "last":
      return [...rules, ...DEFAULT_RELABEL_RULES];
    case "disabled":
      return rules;
    default:
      return assertNever(position);
  }
}

/** A compiled list of relabeling rules that can be applied to label sets. */
export interface Relabeler {
  /** Applies all rules in order. Returns `undefined` if a rule drops the series. */
  relabel(labels: Labels): Labels | undefined;
}

/**
 * Validates and compiles relabeling rules, which work like Prometheus's `relabel_config`.
 *
 * @throws {InvalidArgumentError} if a rule is invalid. For a missing `target_label` or `modulus`,
 *   the message includes the index of the rule.
 */
export function createRelabeler(rules: readonly RelabelRule[]): Relabeler {
  const compiled = rules.map((rule, index) => compileRule(rule, index));
  return { relabel: (labels) => relabel(labels, compiled) };
}

interface CompiledRule {
  readonly action: RelabelAction;
  readonly sourceLabels: readonly string[];
  readonly separator: string;
  readonly targetLabel: string;
  readonly matches: TextPredicate;
  /** The same pattern compiled with RE2JS, which is used to extract capture groups. */
  readonly engine: RE2JS;
  readonly replacement: string;
  readonly modulus: number;
}

/** The outcome of applying a rule: true to keep the series, false to drop it. */
type KeepsSeries = boolean;

function compileRule(rule: RelabelRule, index: number): CompiledRule {
  const action = rule.action ?? "replace";
  const targetLabel = rule.targetLabel ?? "";
  const modulus = rule.modulus ?? 0;
  const regex = rule.regex ?? "(.*)";
  if (NEEDS_TARGET.has(action) && targetLabel === "") {
    throw new InvalidArgumentError(`relabel rule ${index}: action ${action} requires target_label`);
  }
  if (action === "hashmod" && !(Number.isSafeInteger(modulus) && modulus > 0)) {
    throw new InvalidArgumentError(`relabel rule ${index}: action hashmod requires modulus`);
  }
  return {
    action,
    targetLabel,
    modulus,
    sourceLabels: rule.sourceLabels ?? [],
    separator: rule.separator ?? ";",
    matches: compilePattern(regex),
    engine: compileEngine(regex),
    replacement: rule.replacement ?? "$1",
  };
}

const NEEDS_TARGET: ReadonlySet<RelabelAction> = new Set([
  "replace",
  "hashmod",
  "lowercase",
  "uppercase",
  "keepequal",
  "dropequal",
]);

function relabel(labels: Labels, rules: readonly CompiledRule[]): Labels | undefined {
  const values = new Map(labels.map(({ name, value }) => [name, value]));
  for (const rule of rules) if (!applyRule(values, rule)) return undefined;
  return labelSet(Array.from(values, ([name, value]): Label => ({ name, value })));
}

function applyRule(values: Map<string, string>, rule: CompiledRule): KeepsSeries {
  const source = rule.sourceLabels.map((name) => values.get(name) ?? "").join(rule.separator);
  switch (rule.action) {
    case "keep":
      return rule.matches(source);
    case "drop":
      return !rule.matches(source);
    case "keepequal":
      return (values.get(rule.targetLabel) ?? "") === source;
    case "dropequal":
      return (values.get(rule.targetLabel) ?? "") !== source;
    case "replace":
      return replace(values, rule, source);
    case "lowercase":
      return set(values, rule.targetLabel, source.toLowerCase());
    case "uppercase":
      return set(values, rule.targetLabel, source.toUpperCase());
    case "hashmod":
      return set(values, rule.targetLabel, hashModulo(source, rule.modulus));
    case "labelmap":
      return mapNames(values, rule);
    case "labeldrop":
      return dropNames(values, (name) => rule.matches(name));
    case "labelkeep":
      return dropNames(values, (name) => !rule.matches(name));
    default:
      return assertNever(rule.action);
  }
}

function replace(values: Map<string, string>, rule: CompiledRule, source: string): KeepsSeries {
  const groups = groupsOf(rule, source);
  if (!groups) return true;
  const target = expand(rule.targetLabel, groups);
  if (target === "" || !target.isWellFormed()) return true;
  return set(values, target, expand(rule.replacement, groups));
}

function mapNames(values: Map<string, string>, rule: CompiledRule): KeepsSeries {
  // Iterate over a copy, so that newly added names are not mapped again.
  const before = [...values];
  for (const [name, value] of before) {
    const groups = groupsOf(rule, name);
    if (groups) set(values, expand(rule.replacement, groups), value);
  }
  return true;
}

function dropNames(values: Map<string, string>, isDropped: (name: string) => boolean): KeepsSeries {
  for (const name of values.keys()) if (isDropped(name)) values.delete(name);
  return true;
}

/** Sets a label, or removes it if the value is empty. */
function set(values: Map<string, string>, name: string, value: string): KeepsSeries {
  if (value === "") values.delete(name);
  else values.set(name, value);
  return true;
}

/**
 * Implements the `hashmod` action. The last eight bytes of the MD5 digest are read as a big-endian
 * integer, which is then reduced modulo `modulus`. The algorithm must never change, because tenants
 * rely on it for sharding.
 */
function hashModulo(source: string, modulus: number): string {
  const digest = createHash("md5").update(source).digest();
  return (digest.readBigUInt64BE(8) % BigInt(modulus)).toString();
}

/** The capture groups of a match, keyed by both group number and group name. */
type Groups = ReadonlyMap<string, string>;

function groupsOf({ matches, engine }: CompiledRule, text: string): Groups | undefined {
  if (!matches(text)) return undefined;
  const matcher = engine.matcher(text);
  if (!matcher.matches()) return undefined;
  const groups = new Map<string, string>();
  for (let i = 0; i <= matcher.groupCount(); i++) groups.set(String(i), matcher.group(i) ?? "");
  for (const [name, index] of Object.entries(engine.namedGroups())) {
    groups.set(name, matcher.group(index) ?? "");
  }
  return groups;
}

/**
 * Substitutes capture groups for `$1`, `$name` and `${name}` in a template. Without braces, the
 * name extends over all following letters, digits and underscores. An unknown group expands to an
 * empty string, and `$$` produces a literal `$`.
 */
function expand(template: string, groups: Groups): string {
  return template.replace(
    /\$(?:\$|([A-Za-z0-9_]+)|\{([A-Za-z0-9_]+)\})/g,
    (whole, plain?: string, braced?: string) => {
      if (whole === "$$") return "$";
      return groups.get(plain ?? braced ?? "") ?? "";
    },
  );
}
