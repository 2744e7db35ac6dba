import { InvalidArgumentError } from "@hearth/errors";

/**
 * The folder in which stores keep temporary files and objects. The name is reserved, so no valid
 * key can point into this folder.
 */
export const STAGING_FOLDER = ".staging";

const MAX_KEY_BYTES = 1024;
const MAX_PART_BYTES = 255;
// oxlint-disable-next-line no-control-regex -- matches control characters on purpose
const FORBIDDEN = /[\u0000-\u001f\u007f\\]/;

/**
 * Checks that a key is valid for every storage backend and cannot escape the root folder of a
 * filesystem bucket. The key's path components must not be empty, `.` or `..`, and must not contain
 * control characters or backslashes.
 *
 * @throws {InvalidArgumentError} if the key is invalid. The message explains why.
 */
export function checkKey(key: string): void {
  const problem = keyProblem(key);
  if (problem !== undefined) throw new InvalidArgumentError(`invalid object key: ${problem}`);
}

/**
 * Checks that `prefix` could be the start of a valid key. The prefix does not have to end with a
 * slash.
 *
 * @throws {InvalidArgumentError} if the prefix is invalid. The message explains why.
 */
export function checkPrefix(prefix: string): void {
  const problem = prefix === "" ? undefined : keyProblem(`${prefix}x`);
  if (problem !== undefined) throw new InvalidArgumentError(`invalid object key prefix: ${problem}`);
}

function keyProblem(key: string): string | undefined {
  if (Buffer.byteLength(key) > MAX_KEY_BYTES) return `longer than ${MAX_KEY_BYTES} bytes`;
  if (FORBIDDEN.test(key)) return "it contains a control character or a backslash";
  const parts = key.split("/");
  if (parts[0] === STAGING_FOLDER) return "the folder name is reserved";
  for (const part of parts) {
    if (part === "") return "a part is empty";
    if (part === "." || part === "..") return "a part is . or ..";
    if (Buffer.byteLength(part) > MAX_PART_BYTES) return `a part is longer than ${MAX_PART_BYTES} bytes`;
  }
  return undefined;
}

/** Compares keys by their UTF-8 bytes. This matches the order in which buckets list keys. */
export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

/**
 * Normalizes the `-storage.prefix` setting into the string that is prepended to every key. The
 * result is either empty or ends with a slash.
 */
export function keyPrefixOf(storagePrefix: string): string {
  const parts = storagePrefix.split("/").filter((part) => part !== "" && part !== ".");
  return parts.map((part) => `${part}/`).join("");
}

/** Whether {@link checkKey} accepts the key. */
export function isValidKey(key: string): boolean {
  return keyProblem(key) === undefined;
}
