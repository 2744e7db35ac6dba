import type { BinariesService } from "@hearth/proto/hearth/v1";
import { plural } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { onElfDrop } from "../file/dropped-files.ts";
import type { ServiceProps } from "./use-service.ts";

const client = createClient<typeof BinariesService>("hearth.v1.BinariesService");

/** The server merges all samples to find the binaries, which is too much work for a long range. */
const MAX_LENGTH_MS = 3 * 3_600_000;

const Binaries = onDemand(async () => (await import("./binaries.tsx")).Binaries);

/** Shows a button such as "3 binaries without symbols", if the service has native binaries. */
export function MissingSymbols({ service: { name, range, selection } }: ServiceProps): VNode | null {
  // The dialog is open while there is a list of dropped files, even an empty one.
  const [dropped, setDropped] = useState<readonly File[]>();
  const isOneTenant = !useConfig().tenant.includes("|");
  const toMs = Math.min(range.toMs, Math.max(selection.toMs, range.fromMs + MAX_LENGTH_MS));
  const request = {
    serviceName: name,
    profileTypeId: selection.typeId,
    start: Math.max(range.fromMs, toMs - MAX_LENGTH_MS),
    end: toMs - 1,
    includeNamed: true,
  };
  const load = (signal?: AbortSignal) => client("listUnsymbolizedBinaries", request, signal);
  const { data } = useQuery(isOneTenant ? ["binaries", request] : undefined, load, { isBackground: true });
  const count = data?.totalCount;
  useLayoutEffect(() => {
    onElfDrop.set(count ? setDropped : undefined);
    return () => onElfDrop.set(undefined);
  }, [count]);
  if (!count) return null;
  const unnamed = count - data.binaries!.filter(({ isNamed }) => isNamed).length;
  const title = `${plural(unnamed || count, "binary", "binaries")} with${unnamed ? "out" : ""} symbols`;
  return (
    <>
      <button class="button bare link" onClick={() => setDropped([])}>
        {title}
      </button>
      {dropped && (
        <Dialog title={title} onClose={() => setDropped(undefined)}>
          <Binaries list={data} load={load} dropped={dropped} />
        </Dialog>
      )}
    </>
  );
}
