import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";

import { throwIfAborted } from "@hearth/runtime";

import { compareKeys, STAGING_FOLDER } from "../key.ts";
import type { ListEntry, ListOptions } from "../object-store.ts";
import { expectBucket } from "./bucket-folder.ts";
import { errnoOf, isMissingPath, readFailure } from "./file-errors.ts";

/**
 * The parameters of a `list` call. They stay the same throughout the recursive walk of the folders.
 */
export interface Listing {
  /** The absolute path of the bucket's root folder. */
  readonly root: string;
  readonly prefix: string;
  readonly options: ListOptions;
  readonly signal: AbortSignal;
}

/**
 * Recursively lists the entries below `folder`, which must be an empty string or end with `/`. To
 * yield objects in key order, we sort folder names with their trailing slash. For example, `a-b`
 * comes before everything in `a/`.
 */
export async function* listFolder(listing: Listing, folder: string): AsyncGenerator<ListEntry> {
  const { prefix, options } = listing;
  for (const name of await namesIn(listing, folder)) {
    throwIfAborted(listing.signal);
    const isFolder = name.endsWith("/");
    if (!isFolder) {
      const entry =
        name.startsWith(prefix) && isAfter(name, options.startAfter)
          ? await statObject(listing, name)
          : undefined;
      if (entry) yield entry;
    } else if (options.delimiter === "/" && name.startsWith(prefix)) {
      if (isAfter(name, options.startAfter) && (await containsObjects(listing, name)))
        yield { type: "prefix", prefix: name };
    } else if (mayContainEntries(listing, name)) {
      yield* listFolder(listing, name);
    }
  }
}

/** Returns the keys and subfolders in `folder`, sorted bytewise. Subfolder names end with `/`. */
async function namesIn(listing: Listing, folder: string): Promise<string[]> {
  try {
    const entries = await readdir(join(listing.root, folder), { withFileTypes: true });
    if (folder === "" && !entries.some(({ name }) => name === STAGING_FOLDER)) {
      await expectBucket(listing.root, undefined);
    }
    return entries
      .filter((entry) => folder !== "" || entry.name !== STAGING_FOLDER)
      .map((entry) => `${folder}${entry.name}${entry.isDirectory() ? "/" : ""}`)
      .sort(compareKeys);
  } catch (error) {
    if (!isMissingPath(error)) throw readFailure(folder, error);
    await expectBucket(listing.root, error);
    // The folder never existed, or has been removed since its parent was listed.
    return [];
  }
}

async function statObject({ root }: Listing, key: string): Promise<ListEntry | undefined> {
  try {
    const { size, mtimeMs } = await stat(join(root, key));
    return { type: "object", key, sizeBytes: size, modifiedUnixMs: Math.floor(mtimeMs) };
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return undefined;
    throw readFailure(key, error);
  }
}

/**
 * Returns whether a folder contains an object at any depth. Crashes and unfinished writes can leave
 * empty folders, which must not show up in listings.
 */
async function containsObjects(listing: Listing, folder: string): Promise<boolean> {
  for (const name of await namesIn(listing, folder)) {
    throwIfAborted(listing.signal);
    if (!name.endsWith("/") || (await containsObjects(listing, name))) return true;
  }
  return false;
}

function mayContainEntries({ prefix, options: { startAfter } }: Listing, folder: string): boolean {
  if (!folder.startsWith(prefix) && !prefix.startsWith(folder)) return false;
  return startAfter === undefined || startAfter.startsWith(folder) || compareKeys(folder, startAfter) > 0;
}

function isAfter(name: string, startAfter: string | undefined): boolean {
  return startAfter === undefined || compareKeys(name, startAfter) > 0;
}
