import { InvalidArgumentError } from "@hearth/errors";
import { labelValue, type Label } from "./label-set.ts";

/** Text with `${labels.name}` placeholders for label values. */
export interface LabelTemplate {
  /** True if the text has no placeholders. */
  readonly isStatic: boolean;
  /** Fills in the placeholders from `labels`. Returns `undefined` if a label is missing. */
  expand(labels: readonly Label[]): string | undefined;
}

const PLACEHOLDER = /\$\{labels\.([^{}]+)\}/gu;

/**
 * Parses a template that may contain `${labels.name}` placeholders.
 *
 * @throws {InvalidArgumentError} if a `${` does not begin a valid placeholder.
 */
export function parseLabelTemplate(text: string): LabelTemplate {
  // The pattern has a capture group, so `split` returns literal text at the even indexes and label
  // names at the odd indexes.
  const parts = text.split(PLACEHOLDER);
  if (parts.some((part, index) => index % 2 === 0 && part.includes("${"))) {
    throw new InvalidArgumentError(
      `invalid template: \${ must begin a placeholder of the form \${labels.name}: template=${text}`,
    );
  }
  if (parts.length === 1) return { isStatic: true, expand: () => text };
  return { isStatic: false, expand: (labels) => expandParts(parts, labels) };
}

function expandParts(parts: readonly string[], labels: readonly Label[]): string | undefined {
  let expanded = "";
  for (const [index, part] of parts.entries()) {
    const piece = index % 2 === 0 ? part : labelValue(labels, part);
    if (index % 2 === 1 && piece === "") return undefined;
    expanded += piece;
  }
  return expanded;
}
