import { EBPF_FILTER, OMITTED_EBPF } from "@hearth/reports/text/ebpf";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import type { Overview } from "./overview.ts";

const MAX_NAMED = 20;

/** Links to the eBPF profiles that the list omits because another profiler covers the program. */
export function ReplacedEbpf({ replaced }: { readonly replaced: Overview["replacedEbpf"] }): VNode {
  return (
    <p class="services-note">
      {OMITTED_EBPF} See those of{" "}
      {replaced.slice(0, MAX_NAMED).map(({ serviceName, preferredService }, index) => (
        <>
          {index > 0 && ", "}
          <a class="link" href={linkTo("service", { service: serviceName, q: EBPF_FILTER })}>
            {serviceName}
          </a>
          {preferredService !== serviceName && ` (listed as ${preferredService})`}
        </>
      ))}
      {replaced.length > MAX_NAMED && ` and ${replaced.length - MAX_NAMED} more`}.
    </p>
  );
}
