import type { DebuginfoService } from "@hearth/proto/debuginfo/v1alpha1";
import type { ListUnsymbolizedBinariesResponse } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { formatBytes, formatShare } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { may } from "../api/config.ts";
import { chosenTenant, request, serverUrl, serverWarning } from "../api/http.ts";
import { invalidateQueries } from "../api/use-query.ts";
import { after } from "../browser/clock.ts";

interface BinariesProps {
  readonly list: BinaryList;
  readonly load: () => Promise<BinaryList>;
  /** The files that were last dropped on the page. */
  readonly dropped: readonly File[];
}

const STATES: Readonly<Record<string, string>> = {
  DEBUG_INFO_STATE_MISSING: "missing",
  DEBUG_INFO_STATE_UPLOADED: "uploaded",
  DEBUG_INFO_STATE_NO_BUILD_ID: "cannot be matched: the profile has no build ID for it",
  INDEX_STATE_INDEXING: "indexing",
  INDEX_STATE_NAMES_ONLY: "names only; its debug file would add lines",
  INDEX_STATE_FULL: "full",
  INDEX_STATE_FAILED: "failed",
};

type BinaryList = Json<ListUnsymbolizedBinariesResponse>;

const SERVICE = "debuginfo.v1alpha1.DebuginfoService";
const client = createClient<typeof DebuginfoService>(SERVICE);

/** Linkers put the build ID at the start of a file, so that core dumps contain it. */
const SEARCHED_BYTES = 1 << 16;
/** The header of the ELF note `NT_GNU_BUILD_ID` in hexadecimal. The group is the ID's length. */
const BUILD_ID_NOTE = /^(?:.{8})*?04000000(..)00000003000000474e5500/u;
/** Queries notice the symbol index of a newly uploaded file within this time. */
const POLL_MS = 3_000;
const MAX_POLLS = 100;

/** Lists the native binaries of a service, and accepts their debug information. */
export function Binaries({ list: { binaries = [], totalCount = 0 }, load, dropped }: BinariesProps): VNode {
  return (
    <>
      <p>
        The profiler sent only addresses for these binaries, which appear as <code>BINARY!0x…</code>. They get
        functions and lines, in earlier profiles too, from the unstripped binary or its debug file.
      </p>
      <p>
        For the packages of a Linux distribution, the server can fetch these files itself. For Debian, start
        it with{" "}
        <code style={{ display: "inline-block" }}>
          -symbolizer.debuginfod-url=https://debuginfod.debian.net
        </code>
        . Or upload the files of the package that ends in <code>-dbgsym</code> or <code>-debuginfo</code>.
      </p>
      {may("write") ? <Uploads load={load} dropped={dropped} /> : <p>Uploading needs the role “write”.</p>}
      <table class="plain binaries">
        <thead>
          <tr>
            <th>Binary and build ID</th>
            <th>Self</th>
            <th>Total</th>
            <th>Debug information</th>
          </tr>
        </thead>
        <tbody>
          {binaries.map((binary) => (
            <tr>
              <td>
                {binary.fileName ?? "unknown"}
                <div class="mono quiet">{binary.buildId}</div>
              </td>
              <td>{formatShare(Number(binary.selfShare))}</td>
              <td>{formatShare(Number(binary.totalShare))}</td>
              <td>{stateOf(binary)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {totalCount > binaries.length && <p class="quiet">… and {totalCount - binaries.length} more.</p>}
    </>
  );
}

function stateOf({
  debugInfo = "",
  index,
  problem,
  isNamed,
}: NonNullable<BinaryList["binaries"]>[number]): string {
  const state = STATES[index ?? debugInfo] ?? "unknown";
  if (problem) return `${state}: ${problem}`;
  const hasGaps = !isNamed && (index === "INDEX_STATE_FULL" || index === "INDEX_STATE_NAMES_ONLY");
  return hasGaps ? `${state} (some frames stay unnamed)` : state;
}

function Uploads({ load, dropped }: Omit<BinariesProps, "list">): VNode {
  const input = useRef<HTMLInputElement>(null);
  const [statuses, setStatuses] = useState<ReadonlyMap<string, string>>(new Map());
  const upload = async (files: readonly File[]): Promise<void> => {
    const reporter = (file: File) => (status: string) =>
      setStatuses((old) => new Map(old).set(file.name, status));
    for (const file of files) reporter(file)("Waiting…");
    for (const file of files) await uploadDebugFile(file, load, reporter(file));
  };
  useLayoutEffect(() => void upload(dropped), [dropped]);
  const uploadChosen = (chooser: HTMLInputElement): void => {
    void upload([...(chooser.files ?? [])]);
    // Choosing the same file again must fire another `change` event.
    chooser.value = "";
  };
  return (
    <>
      <p>
        <button class="button main" onClick={() => input.current?.click()}>
          Choose files
        </button>{" "}
        or drop them on this page. A build pipeline can run:
      </p>
      <input
        ref={input}
        type="file"
        multiple
        hidden
        onChange={(event) => uploadChosen(event.currentTarget)}
      />
      <code>
        hearth debuginfo upload --url {serverUrl()} {chosenTenant.value && `--tenant ${chosenTenant.value} `}
        FILE
      </code>
      <div role="status">
        {Array.from(statuses, ([name, status]) => (
          <p key={name}>
            <b>{name}:</b> {status}
          </p>
        ))}
      </div>
    </>
  );
}

/**
 * Uploads an executable or a debug file, and repeats the page's queries once it has been indexed.
 *
 * @param report - receives a sentence for each step, and for the outcome or the error.
 */
async function uploadDebugFile(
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
  // Every ELF file starts with the bytes "\x7fELF".
  const note = hex.startsWith("7f454c46") ? BUILD_ID_NOTE.exec(hex) : null;
  return note ? hex.slice(note[0].length, note[0].length + 2 * Number.parseInt(note[1]!, 16)) : undefined;
}
