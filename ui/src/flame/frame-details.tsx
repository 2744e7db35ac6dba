import { errorOf, isSamplingNoise } from "@hearth/analysis/estimate";
import { type Format, formatChange, formatShare } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";

import { nameOf, ROOT } from "./frame-tree.ts";
import { ORIGIN_NAMES, OriginSwatch } from "./origin-swatch.tsx";
import { isOtherBar, type Scene } from "./scene.ts";

const MAX_LISTED_FRAMES = 12;

export interface FrameDetailsProps {
  readonly scene: Scene;
  readonly bar: number;
  readonly format: Format;
}

/** The content of a bar's tooltip. */
export function FrameDetails(props: FrameDetailsProps): VNode {
  const { scene, bar } = props;
  const { tree, first, last } = scene.layout;
  if (isOtherBar(scene, bar)) {
    return (
      <div class="frame-details">
        <b>Small frames that were left out</b>
        <Numbers {...props} />
        <p class="quiet">Click to load them</p>
      </div>
    );
  }
  const chain = [...tree.name.subarray(first[bar], last[bar]! + 1)];
  const { file, package: packageName } = scene.styles.describe(chain.at(-1)!);
  const origin = tree.owners[chain.at(-1)!]!;
  return (
    <div class="frame-details">
      {chain.slice(0, MAX_LISTED_FRAMES).map((name) => (
        <b>{scene.styles.describe(name).short}</b>
      ))}
      <p>
        <OriginSwatch origin={origin} packageName={packageName} />{" "}
        {[file || packageName, ORIGIN_NAMES[origin].long].filter(Boolean).join(" · ")}
      </p>
      <Numbers {...props} />
      {chain.length > 1 && <p class="quiet">Click to unfold {chain.length} frames</p>}
    </div>
  );
}

/** Describes a bar for screen readers. */
export function screenReaderText({ scene, bar, format }: FrameDetailsProps): string {
  if (bar === ROOT) return scene.rootLabel;
  const { tree, first, last } = scene.layout;
  const frame = first[bar]!;
  const folded = last[bar] === frame ? "" : ` and ${last[bar]! - frame} folded frames`;
  const [a, b, change] = cellsOf({ scene, bar, format }, "total");
  return `${nameOf(tree, frame)}${folded}, ${tree.baseline ? `A ${a}, B ${b}, change ${change}` : `${a}, ${b}`}`;
}

function Numbers(props: FrameDetailsProps): VNode {
  const { scene, bar } = props;
  // Hide the self value in a tree of callers, where it only means that stack traces start at the
  // frame.
  const hasSelf = !scene.growsUp && !isOtherBar(scene, bar);
  const row = (title: string, column: "total" | "self"): VNode => (
    <tr>
      <th>{title}</th>
      {cellsOf(props, column).map((cell) => (
        <td>{cell}</td>
      ))}
    </tr>
  );
  return (
    <table>
      {scene.layout.tree.baseline && (
        <tr>
          <th>Share of A</th>
          <td class="less">A</td>
          <td class="more">B</td>
          <td>Change</td>
        </tr>
      )}
      {row("Total", "total")}
      {hasSelf && row("Self", "self")}
    </table>
  );
}

function cellsOf(
  { scene: { layout, rootTotal }, bar, format }: FrameDetailsProps,
  column: "total" | "self",
): string[] {
  const { tree, first, last } = layout;
  const end = (column === "self" ? last : first)[bar]! + 1;
  const sum = (values: Float64Array): number => values.subarray(first[bar], end).reduce((a, b) => a + b);
  const value = sum(tree[column]);
  if (!tree.baseline)
    return [
      format(value) + (tree.samplingInterval ? ` ±${format(errorOf(value, tree.samplingInterval))}` : ""),
      formatShare(value / rootTotal),
    ];
  const baseline = sum(tree.baseline[column]);
  return [
    formatShare(baseline / rootTotal),
    formatShare(value / rootTotal),
    isSamplingNoise(baseline, value, tree.samplingInterval)
      ? "within the error"
      : formatChange((value - baseline) / rootTotal),
  ];
}
