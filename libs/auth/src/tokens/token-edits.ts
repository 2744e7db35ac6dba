/** Changes the text of `-auth.file`, and keeps its comments, order and style. */
import { FailedPreconditionError } from "@hearth/errors";
import { type Document, isMap, isSeq, Lexer, parseDocument, type YAMLSeq } from "yaml";

import { parseAuthFile, type TokenEntry } from "./auth-file.ts";
import { maskTokens, shortHash } from "./token.ts";

export interface AuthFileText {
  /** The path is used only in error messages. */
  readonly path: string;
  /** It is empty if the file does not exist yet. */
  readonly text: string;
}

/** A token's entry as the file has it. */
export interface NewEntry {
  readonly name: string;
  readonly sha256: readonly string[];
  readonly tenants?: readonly string[] | "all" | undefined;
  readonly roles: readonly string[];
  readonly expires?: string | undefined;
}

/** YAML's flow style writes a list on one line, as in `[a, b]`. */
const FLOW = { flow: true };

/**
 * Returns the file's text with a new token.
 *
 * @throws {FailedPreconditionError} if the file is invalid, or already has this name.
 */
export function withEntry(file: AuthFileText, entry: NewEntry): string {
  const document: Document = parseDocument(file.text);
  if (document.contents === null && document.errors.length === 0) document.contents = document.createNode({});
  else if (parseAuthFile(file.path, file.text).tokens.some(({ name }) => name === entry.name)) {
    throw new FailedPreconditionError(
      `${file.path} already has a token called ${entry.name}; choose another name, or give it a second secret with --rotate`,
    );
  }
  if (!isSeq(document.get("tokens"))) document.set("tokens", document.createNode([]));
  const tokens = document.get("tokens") as YAMLSeq;
  const last = tokens.items.at(-1);
  const node = document.createNode(entry);
  node.flow = isMap(last) && last.flow === true;
  for (const { value } of node.items) if (isSeq(value)) value.flow = true;
  if (last === undefined) tokens.flow = false;
  tokens.add(node);
  return textOf(document, file);
}

/**
 * Adds a hash to a token, so that its clients can move to a new secret one by one.
 *
 * @throws {FailedPreconditionError} if the file is invalid, or has no such token.
 */
export function withHash(
  file: AuthFileText,
  { name, sha256, expires }: Pick<NewEntry, "name" | "expires"> & { readonly sha256: string },
): string {
  const { entry, yamlPath } = findToken(file, name);
  const document = parseDocument(file.text);
  const hashes = document.getIn([...yamlPath, "sha256"]);
  if (isSeq(hashes)) hashes.add(sha256);
  else document.setIn([...yamlPath, "sha256"], document.createNode([...entry.sha256, sha256], FLOW));
  if (expires !== undefined) document.setIn([...yamlPath, "expires"], expires);
  return textOf(document, file);
}

/**
 * Removes a token, or only the hash that starts with `hashPrefix`.
 *
 * @throws {FailedPreconditionError} if the file is invalid, or no single token or hash matches.
 */
export function withoutToken(file: AuthFileText, name: string, hashPrefix?: string): string {
  const { entry, yamlPath } = findToken(file, name);
  const document = parseDocument(file.text);
  const at = hashPrefix === undefined ? undefined : indexOfHash(entry, hashPrefix);
  document.deleteIn(at === undefined || entry.sha256.length === 1 ? yamlPath : [...yamlPath, "sha256", at]);
  const tokens = document.get("tokens") as YAMLSeq;
  if (tokens.items.length === 0) tokens.flow = true;
  return textOf(document, file);
}

/** @throws {FailedPreconditionError} if the file is invalid, or has no such token. */
export function findToken(
  { path, text }: AuthFileText,
  name: string,
): { entry: TokenEntry; yamlPath: readonly [string, number] } {
  const { tokens } = parseAuthFile(path, text);
  const at = tokens.findIndex((entry) => entry.name === name);
  const entry = tokens[at];
  if (entry) return { entry, yamlPath: ["tokens", at] };
  const names = tokens.map((each) => each.name).join(", ") || "none";
  throw new FailedPreconditionError(`${path} has no token called ${maskTokens(name)}; it has: ${names}`);
}

function indexOfHash({ name, sha256 }: TokenEntry, prefix: string): number {
  const matches = sha256.filter((hash) => prefix !== "" && hash.startsWith(prefix.toLowerCase()));
  if (matches.length === 1) return sha256.indexOf(matches[0]!);
  throw new FailedPreconditionError(
    `--hash must be the start of exactly one hash of ${name}; it has: ${sha256.map(shortHash).join(", ")}`,
  );
}

function textOf(document: Document, { path, text }: AuthFileText): string {
  let written: string;
  try {
    written = document.toString({ lineWidth: 0, indentSeq: !/^- /mu.test(text) });
  } catch (error) {
    // This happens if another entry has an alias for a part of a removed one.
    throw new FailedPreconditionError(`edit ${path} by hand: ${(error as Error).message}`, { cause: error });
  }
  return /: \[ \w/u.test(text) ? written : withoutPaddedLists(written);
}

/**
 * Turns `[ a ]` into `[a]`. The YAML library puts spaces inside both braces and brackets, or
 * neither, but most people write `{ a: b }` and `[a]`.
 */
function withoutPaddedLists(text: string): string {
  // The lexer inserts these control characters as markers.
  const parts = [...new Lexer().lex(text)].filter((part) => !["\u0002", "\u0018", "\u001F"].includes(part));
  return parts
    .filter((part, at) => part !== " " || (parts[at - 1] !== "[" && parts[at + 1] !== "]"))
    .join("");
}
