/*
 * Agents upload the binaries that they see, which are often stripped, and a build pipeline may send
 * the debug file later. An offer does not say what a file contains, so we accept any offer that may
 * be better than the stored file, and compare the two when it has arrived.
 */
import { hash } from "node:crypto";
import { Detail, detailOf, readElf } from "@hearth/elf";
import { InvalidArgumentError } from "@hearth/errors";

import type { BuildFolder, UploadRecord } from "./build-folder.ts";

type Offer = UploadRecord["file"];

const DECLINED = "declined-";
const MAX_DECLINED = 16;

/** Returns whether an offered file is worth uploading, although `stored` exists. */
export async function mayBeBetter(folder: BuildFolder, stored: UploadRecord, offer: Offer): Promise<boolean> {
  if (isSameOffer(offer, stored.file)) return false;
  if (offer.otelFileId !== "" && (await folder.has(declinedName(offer)))) return false;
  const state = (await folder.indexed(stored))?.state ?? "full";
  return state !== "full" || (await detailIn(folder, stored)) < Detail.dwarf;
}

/** Returns whether a received file should replace the stored one. */
export async function isBetter(
  folder: BuildFolder,
  stored: UploadRecord,
  received: UploadRecord,
): Promise<boolean> {
  const [before, after] = [await detailIn(folder, stored), await detailIn(folder, received)];
  if (after > before) return true;
  if (received.content?.sizeBytes === stored.content?.sizeBytes) return false;
  const state = (await folder.indexed(stored))?.state;
  // A binary without debug information of its own may still have the DWARF of some libraries.
  return state === "failed" || (state === "names" && after === Detail.dwarf);
}

/** Remembers an agent's file that was not better, because each of its instances will offer it. */
export async function decline(folder: BuildFolder, offer: Offer): Promise<void> {
  if (offer.otelFileId === "") return;
  const known = (await folder.entries()).filter(({ name }) => name.startsWith(DECLINED));
  if (known.length < MAX_DECLINED) await folder.touch(declinedName(offer));
}

/** Agents send a hash of the file. Other clients send only its name and type. */
function isSameOffer(a: Offer, b: Offer): boolean {
  return a.otelFileId === b.otelFileId && (a.otelFileId !== "" || (a.name === b.name && a.type === b.type));
}

function declinedName({ otelFileId }: Offer): string {
  return DECLINED + hash("sha256", otelFileId).slice(0, 16);
}

async function detailIn(folder: BuildFolder, { content }: UploadRecord): Promise<Detail> {
  try {
    return content ? detailOf(await readElf(folder.open(content))) : Detail.none;
  } catch (error) {
    if (error instanceof InvalidArgumentError) return Detail.none;
    throw error;
  }
}
