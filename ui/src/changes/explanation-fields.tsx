import { parseFunctionName } from "@hearth/analysis";
import type { ChangeExplanation } from "@hearth/findings";
import type { Params } from "@hearth/reports/text/address";
import { fieldsOf, type FieldPart } from "@hearth/reports/text/change-explanation";
import type { VNode } from "preact";

import { SourceLink } from "./finding-text.tsx";

import "./explanation-fields.css";

interface ExplanationProps {
  readonly explanation: ChangeExplanation;
  /** Completes the link to the line. By default, it stays on this page. */
  readonly linkOf?: (params: Params) => string;
}

/** Shows how much has changed, where, along which call path, and in which line. */
export function ExplanationFields({ explanation, ...link }: ExplanationProps): VNode {
  const { line, callPath } = explanation;
  const show = (part: FieldPart): VNode | string => {
    if (typeof part === "string") return part;
    if (part.kind === "value") return <b>{part.text}</b>;
    const short = nameAfter(callPath?.frames[callPath.frames.indexOf(part.text) - 1], part.text);
    return <code title={part.text}>{part.text === line?.functionName ? <b>{short}</b> : short}</code>;
  };
  return (
    <dl class="fields">
      {fieldsOf(explanation).map(({ title, parts }) => (
        <div key={title}>
          <dt>{title}</dt>
          <dd>{parts.map(show)}</dd>
        </div>
      ))}
      {line && (
        <div>
          <dt>Line</dt>
          <dd>
            <SourceLink place={line} {...link} />
          </dd>
        </div>
      )}
    </dl>
  );
}

/** Returns a function's short name, without its class or package if its caller has the same. */
function nameAfter(caller: string | undefined, name: string): string {
  const [before = "", short = ""] = [caller ?? "", name].map((each) => parseFunctionName(each).short);
  const prefixOf = (text: string): string =>
    text.includes(" ") ? "" : text.slice(0, text.lastIndexOf(".") + 1);
  return prefixOf(before) === prefixOf(short) ? short.slice(prefixOf(short).length) : short;
}
