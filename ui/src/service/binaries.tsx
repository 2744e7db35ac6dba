import type { ListUnsymbolizedBinariesResponse } from "@hearth/proto/hearth/v1";
import type { VNode } from "preact";

import { serverUrl } from "../api/http.ts";
import type { Json } from "../api/json.ts";

const STATES: Readonly<Record<string, string>> = {
  DEBUG_INFO_STATE_MISSING: "not uploaded",
  DEBUG_INFO_STATE_UPLOADED: "uploaded",
  DEBUG_INFO_STATE_NO_BUILD_ID: "needs a GNU build ID",
};

/** Lists the binaries without symbols, and says how to upload their debug information. */
export function Binaries({ binaries = [], totalCount = 0 }: Json<ListUnsymbolizedBinariesResponse>): VNode {
  return (
    <>
      <p>
        Flame graphs show addresses instead of function names for these binaries. Hearth does not resolve
        addresses yet, but it keeps them, along with the debug information that you upload:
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
          {binaries.map(({ fileName = "unknown", buildId = "none", debugInfo = "" }) => (
            <tr>
              <td>{fileName}</td>
              <td class="mono">{buildId}</td>
              <td>{STATES[debugInfo] ?? "unknown"}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {totalCount > binaries.length && <p class="quiet">… and {totalCount - binaries.length} more.</p>}
    </>
  );
}
