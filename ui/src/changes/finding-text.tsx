import { parseFunctionName } from "@hearth/analysis";
import type { Finding, FindingCause } from "@hearth/findings";
import { typeParam } from "@hearth/wording/profile-types";
import { hasOnlyFirstLine, locationOf, shortVersion } from "@hearth/wording/verdicts";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";

/** Shows text in which backticks enclose the names of functions. */
export function Sentence({ text }: { readonly text: string }): VNode {
  return (
    <>
      {text
        .split("`")
        .map((part, index) =>
          index % 2 === 0 ? (
            keepRanges(shortVersion(part))
          ) : (
            <code title={part}>{parseFunctionName(part).short}</code>
          ),
        )}
    </>
  );
}

/** Prevents a line break within an interval such as "19–38%". */
function keepRanges(text: string): (string | VNode)[] {
  return text
    .split(/(?<!\d)(\d+–\d+%)/u)
    .map((part, index) => (index % 2 === 0 ? part : <span class="num">{part}</span>));
}

interface LineLinkProps {
  readonly service: string;
  readonly typeId: string;
  readonly cause: FindingCause;
  /** The version that the line number refers to, if a release is responsible. */
  readonly version: string | undefined;
}

/** Links to the responsible line, or to the function if the profiles have no lines. */
export function LineLink({ service, typeId, cause, version }: LineLinkProps): VNode {
  const { functionName, file, line } = cause;
  const link = linkTo("service", {
    service,
    type: typeParam(typeId),
    fn: functionName,
    ...(line > 0 && { tab: "lines", line, version }),
  });
  return (
    <>
      <a class="link" href={link} title={file}>
        {locationOf(cause) || "Show the function"}
      </a>
      {line > 0 && hasOnlyFirstLine(functionName) && " (usually the function’s first line)"}
    </>
  );
}

/** Links to the commits between the two sides of a finding, if their labels reveal them. */
export function CommitsLink({ finding }: { readonly finding: Finding | undefined }): VNode | null {
  if (!finding?.commitsUrl) return null;
  return (
    <>
      {" "}
      <a class="link" href={finding.commitsUrl} target="_blank" rel="noreferrer">
        See the commits
      </a>
    </>
  );
}
