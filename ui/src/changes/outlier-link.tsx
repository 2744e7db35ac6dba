import type { Outlier } from "@hearth/findings";
import { describeOutlier, outlierParams } from "@hearth/reports/text/outliers";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { useNow } from "../time/use-time-range.ts";
import { Sentence } from "./finding-text.tsx";

/** Links to an outlier: an instance that uses far more CPU time or memory than its peers. */
export function OutlierLink({ outlier }: { readonly outlier: Outlier }): VNode {
  const { headline, detail } = describeOutlier(outlier, useNow());
  return (
    <>
      <a class="link" href={linkTo("service", outlierParams(outlier))} title="See what this instance did">
        <Sentence text={headline} />
      </a>{" "}
      <small>{detail}</small>
    </>
  );
}
