/**
 * hyparquet's public API reads only whole columns, so we import its parser of page headers from a
 * private path. No other file may do so. The test next to this file fails if an upgrade moves the
 * parser or changes what it returns.
 */
import { parquetHeader } from "hyparquet/src/column.js";

export type PageHeader = ReturnType<typeof parquetHeader>;

/** Reads the page header at `reader.offset`, and advances the offset to the page's content. */
export function readPageHeader(reader: { readonly view: DataView; offset: number }): PageHeader {
  return parquetHeader(reader);
}
