import { EBPF_FILTER, OMITTED_EBPF } from "@hearth/reports/text/ebpf";
import type { VNode } from "preact";

import { linkWith } from "../address/router.ts";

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
