import type { DebuginfoService } from "@hearth/proto/debuginfo/v1alpha1";
import type { ListUnsymbolizedBinariesResponse } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { formatBytes } from "@hearth/reports/text/numbers";

import { createClient } from "../api/client.ts";
import { request, serverWarning } from "../api/http.ts";
import { invalidateQueries } from "../api/use-query.ts";
import { after } from "../browser/clock.ts";

export type BinaryList = Json<ListUnsymbolizedBinariesResponse>;

const SERVICE = "debuginfo.v1alpha1.DebuginfoService";
const client = createClient<typeof DebuginfoService>(SERVICE);

/** Linkers put the build ID at the start of a file, so that core dumps contain it. */
const SEARCHED_BYTES = 1 << 16;
/** The header of the ELF note `NT_GNU_BUILD_ID` in hexadecimal. It has the ID's length. */
const BUILD_ID_NOTE = /^(?:.{8})*?04000000(..)00000003000000474e5500/u;
/** Queries notice the symbol index of a newly uploaded file within this time. */
const POLL_MS = 3_000;
const MAX_POLLS = 100;

/**
 * Uploads an executable or a debug file, and repeats the page's queries once it has been indexed.
 *
 * @param report - receives a sentence for each step, and for the outcome or the error.
 */
export async function uploadDebugFile(
  file: File,
  load: () => Promise<BinaryList>,
  report: (status: string) => void,
): Promise<void> {
  try {
    const gnuBuildId = await buildIdOf(file);
    if (!gnuBuildId) return report("This is not an ELF file with a GNU build ID.");
    // The server tells files of one build apart by their hashes, or else by their names. Browsers
    // only compute hashes over HTTPS.
    const name = `${file.name} (${file.size} bytes)`;
    const offer = await client("shouldInitiateUpload", {
      file: { gnuBuildId, name, type: "TYPE_EXECUTABLE_FULL" },
    });
    if (!offer.shouldInitiateUpload) return report(offer.reason ?? "The server has declined it.");
    report(`Uploading ${formatBytes(file.size)}…`);
    const headers = { "Content-Type": "application/octet-stream" };
    await request(`${SERVICE}/Upload/${gnuBuildId}`, { method: "POST", headers, body: file });
    await client("uploadFinished", { gnuBuildId });
    report("Indexing…");
    report(await waitForIndex(gnuBuildId, load));
    // Clear the warning about the missing index. Any other warning will come again.
    serverWarning.set("");
    invalidateQueries();
  } catch (error) {
    report((error as Error).message);
  }
}

async function waitForIndex(buildId: string, load: () => Promise<BinaryList>): Promise<string> {
  for (let poll = 0; poll < MAX_POLLS; poll++) {
    const binary = (await load()).binaries?.find((each) => each.buildId === buildId);
    if (!binary) return `Uploaded, but none of these binaries has its build ID ${buildId}.`;
    await new Promise<void>((resolve) => void after(POLL_MS, resolve));
    if (binary.index === "INDEX_STATE_FAILED") return "Uploaded, but it cannot be used.";
    if (binary.index !== "INDEX_STATE_INDEXING") return "Uploaded and indexed.";
  }
  return "Uploaded, but not indexed yet. Is a compaction worker running?";
}

async function buildIdOf(file: File): Promise<string | undefined> {
  const bytes = new Uint8Array(await file.slice(0, SEARCHED_BYTES).arrayBuffer());
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  const note = hex.startsWith("7f454c46") ? BUILD_ID_NOTE.exec(hex) : null;
  return note ? hex.slice(note[0].length, note[0].length + 2 * Number.parseInt(note[1]!, 16)) : undefined;
}
