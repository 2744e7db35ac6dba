import type { BinariesService, ListUnsymbolizedBinariesResponse } from "@hearth/proto/hearth/v1";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { serverUrl } from "../api/http.ts";
import type { Json } from "../api/json.ts";
import { useQuery } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { plural } from "../format/numbers.ts";
import type { ServiceProps } from "./use-service.ts";

const client = createClient<typeof BinariesService>("hearth.v1.BinariesService");

const STATES: Readonly<Record<string, string>> = {
  DEBUG_INFO_STATE_MISSING: "not uploaded",
  DEBUG_INFO_STATE_UPLOADED: "uploaded",
  DEBUG_INFO_STATE_NO_BUILD_ID: "needs a GNU build ID",
};

/** Shows a button such as "3 binaries without symbols", if the service has any. */
export function MissingSymbols({ service: { name, range } }: ServiceProps): VNode | null {
  const [isOpen, setOpen] = useState(false);
  const isOneTenant = !useConfig().tenant.includes("|");
  const request = { serviceName: name, start: range.fromMs, end: range.toMs - 1 };
  const { data } = useQuery(isOneTenant ? ["binaries", request] : undefined, (signal) =>
    client("listUnsymbolizedBinaries", request, signal),
  );
  if (!data?.totalCount) return null;
  const title = `${plural(data.totalCount, "binary", "binaries")} without symbols`;
  return (
    <>
      <button class="button bare link" onClick={() => setOpen(true)}>
        {title}
      </button>
      {isOpen && (
        <Dialog title={title} onClose={() => setOpen(false)}>
          <Binaries {...data} />
        </Dialog>
      )}
    </>
  );
}

function Binaries({ binaries = [], totalCount = 0 }: Json<ListUnsymbolizedBinariesResponse>): VNode {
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
