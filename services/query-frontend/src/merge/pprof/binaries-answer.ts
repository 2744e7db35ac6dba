import { create, toBinary } from "@bufbuild/protobuf";
import { compareBytes } from "@hearth/labels";
import { decodeProfileColumns, plainBuildId } from "@hearth/profile";
import { ListUnsymbolizedBinariesResponseSchema } from "@hearth/proto/hearth/v1";
import type { EncodedAnswer } from "@hearth/render/message";
import { stringAt, unsymbolizedMappings } from "@hearth/symbols";

const MAX_BINARIES = 1_000;
const MAX_TEXT_LENGTH = 1_024;

/**
 * Finds the binaries with unnamed frames in the backends' profile columns, and encodes them as a
 * `hearth.v1.ListUnsymbolizedBinariesResponse`. A binary is identified by its build ID, or by its
 * path if it has none.
 */
export function encodeBinariesAnswer(columns: readonly Uint8Array[]): EncodedAnswer {
  const found = new Map<string, { buildId: string; fileName: string }>();
  for (const encoded of columns) {
    const { symbols } = decodeProfileColumns(encoded);
    for (const mapping of unsymbolizedMappings(symbols)) {
      const buildId = shortened(plainBuildId(stringAt(symbols.strings, symbols.mappings.buildId[mapping]!)));
      const fileName = shortened(stringAt(symbols.strings, symbols.mappings.filename[mapping]!));
      if (buildId === "" && fileName === "") continue;
      const key = buildId === "" ? `path ${fileName}` : `id ${buildId.toLowerCase()}`;
      const known = found.get(key);
      if (!known || fileName < known.fileName) found.set(key, { buildId, fileName });
    }
  }
  const binaries = [...found.values()]
    .sort((a, b) => compareBytes(a.fileName, b.fileName) || compareBytes(a.buildId, b.buildId))
    .slice(0, MAX_BINARIES);
  const schema = ListUnsymbolizedBinariesResponseSchema;
  return { bytes: toBinary(schema, create(schema, { binaries, totalCount: found.size })), isCut: false };
}

function shortened(text: string): string {
  return text.slice(-MAX_TEXT_LENGTH).toWellFormed();
}
