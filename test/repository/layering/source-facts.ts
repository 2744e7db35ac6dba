import { parseSync } from "@swc/core";

/** The facts about a source file that are needed to check the layering rules. */
export interface SourceFacts {
  /**
   * Module specifiers of all imports and re-exports, including dynamic imports, in order of
   * appearance.
   */
  readonly imports: readonly string[];
  /**
   * The global APIs, such as `Date.now`, that the file uses to access clocks, randomness, timers,
   * the environment or the terminal.
   */
  readonly ambientUses: readonly string[];
  /** Whether the file mentions the tenant header, by its name or by its constant. */
  readonly namesTenantHeader: boolean;
  /** Whether the file implements an RPC service or registers an HTTP route. */
  readonly servesRequests: boolean;
  /** Whether the file imports an HTTP client, or uses the global `fetch`. */
  readonly usesHttpClient: boolean;
}

const HTTP_MODULE = /^(?:undici|(?:node:)?http[s2]?)$/u;
const NO_CLIENT = /Server|^(?:constants|FormData)$/u;
/** The scope that the parser gives to names that the file does not declare. */
const UNDECLARED = 1;

const AMBIENT_MEMBERS: Readonly<Record<string, readonly string[] | "any">> = {
  AbortSignal: ["timeout"],
  Date: ["now"],
  Math: ["random"],
  console: "any",
  crypto: ["getRandomValues", "randomUUID"],
  performance: ["now"],
  process: ["env"],
};
const AMBIENT_FUNCTIONS: ReadonlySet<string> = new Set(["setInterval", "setTimeout"]);
const AMBIENT_IMPORTS: Readonly<Record<string, RegExp>> = {
  "node:crypto": /^random|^getRandomValues$/u,
  "node:perf_hooks": /^performance$/u,
  "node:process": /^env$/u,
  "node:timers": /^set(?:Timeout|Interval)$/u,
  "node:timers/promises": /^set(?:Timeout|Interval)$/u,
};

/**
 * Finds a file's imports and its uses of ambient APIs such as `Date.now`. The source is parsed
 * rather than searched, to avoid false matches in comments, strings and types.
 */
export function sourceFacts(source: string, { tsx = false } = {}): SourceFacts {
  const imports: string[] = [];
  const ambientUses: string[] = [];
  let usesHttpClient = false;
  visit(parseSync(source, { syntax: "typescript", tsx }), (node) => {
    const specifier = importedFrom(node);
    if (specifier !== undefined) imports.push(specifier);
    ambientUses.push(...usesOf(node));
    usesHttpClient ||= importsHttpClient(node) || isGlobalFetch(node);
  });
  return {
    imports,
    usesHttpClient,
    ambientUses: [...new Set(ambientUses)],
    namesTenantHeader: /scope-orgid|TENANT_HEADER/iu.test(source),
    servesRequests: /\b(?:implement(?:OnDemand)?|app\.(?:get|post|put|delete|all|route))\(/u.test(source),
  };
}

/** A node of the syntax tree. */
export interface Node {
  readonly type?: unknown;
  readonly [field: string]: unknown;
}

/** Calls `see` for each node of a syntax tree. */
export function visit(value: unknown, see: (node: Node) => void): void {
  if (typeof value !== "object" || value === null) return;
  if (Array.isArray(value)) {
    for (const child of value) visit(child, see);
    return;
  }
  see(value as Node);
  for (const field in value) if (field !== "span") visit((value as Node)[field], see);
}

function importedFrom(node: Node): string | undefined {
  switch (node.type) {
    case "ImportDeclaration":
    case "ExportNamedDeclaration":
    case "ExportAllDeclaration":
      return text(node["source"]);
    case "CallExpression":
      return typeOf(node["callee"]) === "Import" ? text(firstArgument(node)) : undefined;
    default:
      return undefined;
  }
}

function importsHttpClient(node: Node): boolean {
  if (!HTTP_MODULE.test(importedFrom(node) ?? "") || node["typeOnly"] === true) return false;
  const specifiers = node["specifiers"] as Node[] | undefined;
  const isHarmless = (each: Node): boolean =>
    each["isTypeOnly"] === true || NO_CLIENT.test(identifier(each["imported"] ?? each["local"]) ?? "");
  return !specifiers?.every(isHarmless);
}

function isGlobalFetch(node: Node): boolean {
  if (identifier(node["object"]) === "globalThis") return identifier(node["property"]) === "fetch";
  return identifier(node) === "fetch" && node["ctxt"] === UNDECLARED;
}

function usesOf(node: Node): string[] {
  switch (node.type) {
    case "MemberExpression":
      return ambientMember(identifier(node["object"]), identifier(node["property"]));
    case "CallExpression": {
      const name = identifier(node["callee"]) ?? "";
      return AMBIENT_FUNCTIONS.has(name) ? [name] : [];
    }
    case "NewExpression":
      return identifier(node["callee"]) === "Date" && firstArgument(node) === undefined ? ["new Date()"] : [];
    case "ImportDeclaration":
      return ambientImports(text(node["source"]) ?? "", node["specifiers"]);
    default:
      return [];
  }
}

function ambientMember(object = "", property = ""): string[] {
  const members = Object.hasOwn(AMBIENT_MEMBERS, object) ? AMBIENT_MEMBERS[object] : undefined;
  return members === "any" || members?.includes(property) === true ? [`${object}.${property}`] : [];
}

function ambientImports(source: string, specifiers: unknown): string[] {
  const pattern = AMBIENT_IMPORTS[source];
  if (pattern === undefined || !Array.isArray(specifiers)) return [];
  const names = specifiers.map(
    (each: Node) => identifier(each["imported"]) ?? identifier(each["local"]) ?? "",
  );
  return names.filter((name) => pattern.test(name)).map((name) => `${name} of ${source}`);
}

function firstArgument(node: Node): unknown {
  const list = node["arguments"];
  return Array.isArray(list) ? (list[0] as Node | undefined)?.["expression"] : undefined;
}

function typeOf(value: unknown): unknown {
  return (value as Node | null | undefined)?.type;
}

function identifier(value: unknown): string | undefined {
  return typeOf(value) === "Identifier" ? String((value as Node)["value"]) : undefined;
}

function text(value: unknown): string | undefined {
  return typeOf(value) === "StringLiteral" ? String((value as Node)["value"]) : undefined;
}
