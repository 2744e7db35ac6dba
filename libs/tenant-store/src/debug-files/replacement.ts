/*
 * Agents upload the binaries that they see, which are often stripped of symbols, and a build
 * pipeline may send the debug file later. Neither an offer (the name and hash sent before an
 * upload) nor ELF section names prove what a file contains. So a further file is only a candidate,
 * and the stored one stays until the candidate's index has turned out to have more functions or
 * lines.
 */
import { hash } from "node:crypto";
import { readBuildIds, readElf } from "@hearth/elf";
import { InvalidArgumentError } from "@hearth/errors";

import { isCandidate, type BuildFolder, type IndexRecord, type UploadRecord } from "./build-folder.ts";

type Offer = UploadRecord["file"];
type Result = Pick<IndexRecord, "coverage" | "missingSupplement" | "exceededBytes" | "retry">;

const DECLINED = "declined-";
const MAX_DECLINED = 16;
const MAX_CANDIDATES = 4;
/**
 * Two valid files for one binary may disagree about a few of its functions or lines, so a candidate
 * needs only this fraction of each count.
 */
const TOLERANCE = 0.9;

/** Returns why an offered file is not needed now, or undefined if it may be better. */
export async function replacementRejection(
  folder: BuildFolder,
  stored: UploadRecord,
  offer: Offer,
): Promise<"exists" | "in_progress" | undefined> {
  if (isSameOffer(offer, stored.file) && (await folder.indexed(stored))?.state !== "failed") return "exists";
  if (offer.otelFileId !== "" && (await folder.has(declinedName(offer)))) return "exists";
  const candidates = (await folder.entries()).filter(isCandidate);
  if (candidates.length >= MAX_CANDIDATES) return "in_progress";
  for (const { name } of candidates) {
    const waiting = await folder.read(name);
    if (waiting && isSameOffer(offer, waiting.file)) return "in_progress";
  }
  return undefined;
}

/** A file that does not say which build it belongs to never replaces a usable one that does. */
export async function mayReplace(
  folder: BuildFolder,
  stored: UploadRecord,
  received: UploadRecord,
): Promise<boolean> {
  if ((await hasBuildId(folder, received)) || !(await hasBuildId(folder, stored))) return true;
  return (await folder.indexed(stored))?.state === "failed";
}

/**
 * Returns whether a candidate's index has more functions or more lines than the stored one, without
 * losing much of the other. We don't compare bytes of code, since a single symbol can span all of
 * them.
 */
export function isBetter(candidate: Result, stored: Result): boolean {
  const [after, before] = [candidate.coverage, stored.coverage ?? { functionCount: 0, lineCount: 0 }];
  if (after === undefined) return false;
  const kinds = ["functionCount", "lineCount"] as const;
  if (kinds.some((kind) => after[kind] < TOLERANCE * before[kind])) return false;
  if (kinds.some((kind) => after[kind] > before[kind])) return true;
  // On a tie, prefer an index that may grow with a supplementary DWARF file, memory or time.
  return kinds.every((kind) => after[kind] === before[kind]) && mayImprove(candidate) && !mayImprove(stored);
}

/** Remembers an agent's file that was not better, because other agents will offer it too. */
export async function decline(folder: BuildFolder, offer: Offer): Promise<void> {
  if (offer.otelFileId === "") return;
  const known = (await folder.entries()).filter(({ name }) => name.startsWith(DECLINED));
  if (known.length < MAX_DECLINED) await folder.touch(declinedName(offer));
}

function mayImprove({ missingSupplement, exceededBytes, retry }: Result): boolean {
  return (missingSupplement ?? exceededBytes ?? retry) !== undefined;
}

/** Agents send a hash of the file. Other clients send only its name and type. */
function isSameOffer(a: Offer, b: Offer): boolean {
  return a.otelFileId === b.otelFileId && (a.otelFileId !== "" || (a.name === b.name && a.type === b.type));
}

function declinedName({ otelFileId }: Offer): string {
  return DECLINED + hash("sha256", otelFileId).slice(0, 16);
}

async function hasBuildId(folder: BuildFolder, { content }: UploadRecord): Promise<boolean> {
  try {
    return content !== undefined && (await readBuildIds(await readElf(folder.open(content)))).length > 0;
  } catch (error) {
    if (error instanceof InvalidArgumentError) return false;
    throw error;
  }
}
