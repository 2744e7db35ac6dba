export type Table = readonly (readonly (string | number | undefined)[])[];

/** Encodes a table according to RFC 4180. */
export function toCsv(table: Table): string {
  return table
    .map((row) => `${row.map((cell) => (typeof cell === "string" ? textCell(cell) : cell)).join(",")}\r\n`)
    .join("");
}

function textCell(text: string): string {
  // Names in a profile are untrusted, and a spreadsheet runs a cell that starts with one of these
  // characters as a formula. A leading apostrophe makes the cell plain text.
  const safe = /^[=+\-@\t\r]/u.test(text) ? `'${text}` : text;
  return /[",;\r\n]/u.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
