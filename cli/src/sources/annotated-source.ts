import { resolve } from "node:path";
import type { VersionLines } from "@hearth/analysis";
import { FailedPreconditionError, shorten } from "@hearth/errors";
import { formatShare } from "@hearth/reports/text/numbers";
import { printable } from "@hearth/reports/text/printable";
import {
  describeMismatch,
  groupByFile,
  listRows,
  MAX_FILES_WITH_SOURCE,
  type Row,
} from "@hearth/reports/text/source-listing";
import { segmentsOf } from "@hearth/reports/text/source-paths";
import { reportsOnlyFirstLine, shortVersion } from "@hearth/reports/text/verdicts";
import type { Context } from "../define-command.ts";
import { readTrackedFile } from "./checkout.ts";

/**
 * Prints the source around a function's `limit` most costly lines, or a note that says why not.
 * The source is no part of the report, so that it cannot reach `--json` or an MCP result.
 */
export async function printSource(
  version: VersionLines,
  { functionName, limit }: { readonly functionName: string; readonly limit: number },
  { host, pathOf, terminal }: Context,
): Promise<void> {
  const place = { cwd: resolve(host.cwd(), pathOf(".")), env: host.env };
  const lines = version.lines.filter(({ file, line }) => file !== "" && line > 0);
  const costly = lines.sort((a, b) => b.total - a.total).slice(0, limit);
  for (const { file, costs } of groupByFile(costly).slice(0, MAX_FILES_WITH_SOURCE)) {
    try {
      const { path, text, hasChanged } = await readTrackedFile({ ...version, localPath: file }, place);
      const note =
        describeMismatch(text, costs, functionName) ??
        (hasChanged &&
          `This file may not match the profile: it is different in ${shortVersion(version.gitRef)}.`);
      const rows = listRows(costs, text, reportsOnlyFirstLine(functionName));
      const output = [
        "",
        printable(path),
        ...(note ? [note] : []),
        ...formatRows(rows, version.functionTotal),
      ];
      // This removes escape sequences, which a tracked file may contain too.
      terminal.lines.write(`${output.join("\n")}\n`);
    } catch (error) {
      if (!(error instanceof FailedPreconditionError)) throw error;
      terminal.note(`No source for ${shorten(segmentsOf(file).slice(-2).join("/"))}: ${error.message}.`);
    }
  }
}

function formatRows(rows: readonly Row[], functionTotal: number): string[] {
  const width = String(rows.at(-1)?.line).length;
  return rows.flatMap(({ line, cost, text = "", followsGap }) => {
    const share = cost?.total ? formatShare(cost.total / functionTotal) : "";
    const row = `${share.padStart(5)}  ${String(line).padStart(width)}  ${text.replaceAll("\t", "    ")}`;
    return [...(followsGap ? [""] : []), row.trimEnd()];
  });
}
