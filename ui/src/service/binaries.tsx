import { formatShare } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { may } from "../api/config.ts";
import { chosenTenant, serverUrl } from "../api/http.ts";
import { uploadDebugFile, type BinaryList } from "./debug-file-upload.ts";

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
