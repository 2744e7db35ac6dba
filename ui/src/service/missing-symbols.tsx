import type { BinariesService } from "@hearth/proto/hearth/v1";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { plural } from "../format/numbers.ts";
import type { ServiceProps } from "./use-service.ts";

const client = createClient<typeof BinariesService>("hearth.v1.BinariesService");

const Binaries = onDemand(async () => (await import("./binaries.tsx")).Binaries);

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
