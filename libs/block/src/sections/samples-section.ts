import { DataLossError } from "@hearth/errors";
import type { SampleColumns } from "@hearth/profile";
import { decodeParquet } from "../codec/parquet-reader.ts";
import { encodeParquet, type ParquetColumn } from "../codec/parquet-writer.ts";
import { float64, idColumns, int32, joinIds } from "../codec/parquet-columns.ts";
import type { StoredRows } from "./profiles-section.ts";
import { expandSamples, storedSamples } from "./shared-samples.ts";

/**
 * Encodes the samples of all rows as a Parquet file, in row order. The columns for span IDs, trace
 * IDs and the high parts of large values are only written if at least one sample needs them.
 */
export function encodeSamples({ rows, sharing }: StoredRows, samples: SampleColumns): Uint8Array {
  const { stacktraceDelta, value, spanId, traceId } = storedSamples(rows, samples, sharing);
  const columns: ParquetColumn[] = [
    { name: "stacktrace_delta", data: stacktraceDelta, encoding: "BYTE_STREAM_SPLIT" },
    { name: "value", data: value.low, encoding: "DICTIONARY_OR_SPLIT" },
  ];
  if (value.high) columns.push({ name: "value_high", data: value.high, encoding: "RLE_DICTIONARY" });
  if (spanId) columns.push(...idColumns("span_id", spanId, 2, "RLE_DICTIONARY"));
  if (traceId) columns.push(...idColumns("trace_id", traceId, 4, "RLE_DICTIONARY"));
  return encodeParquet(columns);
}

/**
 * Decodes a dataset's `samples` section, which is a Parquet file.
 *
 * @param stored - the dataset's decoded rows.
 * @param counts - the number of samples and stack traces in the dataset.
 * @throws {DataLossError} if the file is damaged, or a sample refers to a stack trace that does not
 *   exist.
 */
export function decodeSamples(
  bytes: Uint8Array,
  stored: StoredRows,
  counts: { samples: number; stacktraces: number },
): SampleColumns {
  const columns = decodeParquet(bytes, "samples");
  const value = {
    low: float64(columns, "value"),
    high: columns.has("value_high") ? float64(columns, "value_high") : undefined,
  };
  const count = value.low.length;
  if (count !== counts.samples)
    throw new DataLossError(`block: wrong number of samples: actual=${count} expected=${counts.samples}`);
  const ids = (name: string, words: number): Uint8Array | undefined =>
    columns.has(`${name}_0`) ? joinIds(columns, name, words) : undefined;
  const rest = { value, spanId: ids("span_id", 2), traceId: ids("trace_id", 4) };
  const stacktraceDelta = int32(columns, "stacktrace_delta");
  const stacktrace = expandSamples(stored.rows, { stacktraceDelta, ...rest }, stored.sharing);
  for (let i = 0; i < count; i++) {
    if (stacktrace[i]! >= counts.stacktraces)
      throw new DataLossError(`block: sample refers to an unknown stack trace: section=samples sample=${i}`);
  }
  return { count, stacktrace, ...rest };
}
