import { blindSpotOf } from "@hearth/findings/blind-spot";
import type { BinariesService } from "@hearth/proto/hearth/v1";
import { recentRejections } from "@hearth/reports/text/arrivals";
import { CPU_WAITING_NOTE } from "@hearth/reports/text/cpu-waiting";
import { EBPF_FILTER, OMITTED_EBPF } from "@hearth/reports/text/ebpf";
import { plural } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import { linkTo, linkWith } from "../address/router.ts";
import { createClient } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { arrivalsClient } from "../arrivals/use-arrivals.ts";
import { Dialog } from "../controls/dialog.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { onElfDrop } from "../file/dropped-files.ts";
import type { ServiceProps } from "./use-service.ts";

const client = createClient<typeof BinariesService>("hearth.v1.BinariesService");

/** The server merges all samples to find the binaries, which is too much work for a long range. */
const MAX_LENGTH_MS = 3 * 3_600_000;

const Binaries = onDemand(async () => (await import("./binaries.tsx")).Binaries);

/** How each SDK sets the label `version`. */
const VERSION_SETTINGS = new Map([
  ["Go", 'Tags: map[string]string{"version": "1.0.0"}'],
  ["Java", "PYROSCOPE_LABELS=version=1.0.0"],
  ["Node.js", 'tags: { version: "1.0.0" }'],
  ["Python", 'tags={"version": "1.0.0"}'],
  ["Ruby", 'config.tags = { "version" => "1.0.0" }'],
  [".NET", "PYROSCOPE_LABELS=version:1.0.0"],
]);

/** Shows a button such as "3 binaries without symbols", if the service has native binaries. */
export function MissingSymbols({ service: { name, range, selection } }: ServiceProps): VNode | null {
  // The dialog is open while there is a list of dropped files, even an empty one.
  const [dropped, setDropped] = useState<readonly File[]>();
  // A query of several tenants joins their IDs with "|".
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

/** Links to the Server view if the service's data is incomplete because pushes were rejected. */
export function RejectedProfiles({ serviceName }: { readonly serviceName: string }): VNode | null {
  const { data } = useQuery(["rejections", serviceName], (signal) =>
    arrivalsClient("listArrivals", { serviceName, outcome: "ARRIVAL_OUTCOME_REJECTED" }, signal),
  );
  const count = recentRejections(data ?? {}).reduce((sum, each) => sum + Number(each.profileCount), 0);
  return count === 0 ? null : (
    <a class="bad link" href={linkTo("status")}>
      {plural(count, "profile")} rejected
    </a>
  );
}

/** Says that eBPF profiles are left out because another profiler records the same program. */
export function SourceNote(): VNode {
  return (
    <section>
      <h2 class="label-head">Two sources</h2>
      <p class="label-note">
        {OMITTED_EBPF}{" "}
        <a class="link" href={linkWith({ q: EBPF_FILTER, type: "", by: "", focus: "", fn: "" })}>
          Show the eBPF profiles
        </a>
      </p>
    </section>
  );
}

export function CpuWaitingNote(): VNode {
  return (
    <section>
      <h2 class="label-head">About these cores</h2>
      <p class="label-note">{CPU_WAITING_NOTE}</p>
    </section>
  );
}

export function VersionHint({ language }: { readonly language: string }): VNode {
  const setting = VERSION_SETTINGS.get(language);
  return (
    <section class="version-hint">
      <h2 class="label-head">No version label</h2>
      <p class="label-note">
        With one, Hearth checks every release.{" "}
        {setting ? (
          `Add this to the settings of the ${language} SDK:`
        ) : (
          <>
            Add the label <code>version</code> in your agent. With OpenTelemetry, set:
          </>
        )}
      </p>
      <pre>
        {setting ?? (
          <>
            OTEL_RESOURCE_ATTRIBUTES=
            <wbr />
            service.version=1.0.0
          </>
        )}
      </pre>
    </section>
  );
}

/** Explains what memory this profile type misses, which is why its chart cannot rule out a leak. */
export function BlindSpotNote({ typeId }: { readonly typeId: string }): VNode {
  return <p class="quiet">{blindSpotOf(typeId)}</p>;
}
