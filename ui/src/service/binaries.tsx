import type { ListUnsymbolizedBinariesResponse } from "@hearth/proto/hearth/v1";
import type { VNode } from "preact";

import { serverUrl } from "../api/http.ts";
import type { Json } from "../api/json.ts";

const STATES: Readonly<Record<string, string>> = {
  DEBUG_INFO_STATE_MISSING: "not uploaded",
  DEBUG_INFO_STATE_UPLOADED: "uploaded",
  DEBUG_INFO_STATE_NO_BUILD_ID: "needs a GNU build ID",
  INDEX_STATE_INDEXING: "indexing",
  INDEX_STATE_NAMES_ONLY: "names only",
  INDEX_STATE_FULL: "full, but some addresses are in no function",
  INDEX_STATE_FAILED: "failed",
};

/** Lists the binaries without symbols, and says how to upload their debug information. */
export function Binaries({ binaries = [], totalCount = 0 }: Json<ListUnsymbolizedBinariesResponse>): VNode {
  return (
    <>
      <p>
        Flame graphs show addresses instead of function names for these binaries. Upload the unstripped binary
        or its debug file, and the names appear in earlier profiles too:
      </p>
      <code>profilecli debuginfo upload --url {serverUrl()} FILE</code>
      <table class="plain binaries">
        <thead>
          <tr>
            <th>Binary</th>
            <th>Build ID</th>
            <th>Debug information</th>
          </tr>
        </thead>
        <tbody>
          {binaries.map(({ fileName = "unknown", buildId = "none", debugInfo = "", index, problem }) => (
            <tr>
              <td>{fileName}</td>
              <td class="mono">{buildId}</td>
              <td>
                {STATES[index ?? debugInfo] ?? "unknown"}
                {problem && `: ${problem}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {totalCount > binaries.length && <p class="quiet">… and {totalCount - binaries.length} more.</p>}
    </>
  );
}
