import { type Client, cpuProfile } from "./client.ts";

/** Where `buildPprof` puts the mapping of a profile. */
const BASE = 0x40_00_00;
const FUNCTION_BYTES = 16;
const HEADERS_BYTES = 64 + 56;
const TYPES = { program: 1, symbols: 2, strings: 3, noBits: 8 } as const;

interface Section {
  readonly name: string;
  readonly type: number;
  readonly data: Buffer;
  /** The index of the section that holds this one's strings. */
  readonly link?: number;
}

/** Returns a profile with one unnamed frame, which lies in the first function of a file. */
export function nativeProfile(buildId: string): Buffer {
  const samples = [{ stack: [{ name: "", address: BASE + 4 }], values: [1] }];
  return cpuProfile(samples, { mapping: { filename: "/bin/native", buildId } });
}

/** Returns an executable that has a symbol table with these functions, and no code. */
export function fileWithSymbols(functions: readonly string[]): Buffer {
  const { table, offsets } = stringTable(functions);
  const globalFunction = 0x12;
  const symbols = offsets.map((offset, index) =>
    Buffer.concat([
      ints(4, offset),
      ints(2, globalFunction, 1),
      ints(8, BASE + index * FUNCTION_BYTES, FUNCTION_BYTES),
    ]),
  );
  return executable(functions.length * FUNCTION_BYTES, [
    { name: ".symtab", type: TYPES.symbols, data: Buffer.concat([Buffer.alloc(24), ...symbols]), link: 3 },
    { name: ".strtab", type: TYPES.strings, data: table },
  ]);
}

/** Returns an executable that seems to have debug information, but names nothing. */
export function junkFile(): Buffer {
  return executable(FUNCTION_BYTES, [{ name: ".debug_info", type: TYPES.program, data: Buffer.of(1) }]);
}

/** Uploads a file as an agent does, and returns whether the server has taken it. */
export async function uploadFile(
  client: Client,
  gnuBuildId: string,
  file: Buffer,
  name = "native",
): Promise<boolean> {
  const call = (method: string, body: object) =>
    client.call(`debuginfo.v1alpha1.DebuginfoService/${method}`, body);
  const offer = await call("ShouldInitiateUpload", {
    file: { gnuBuildId, name, type: "TYPE_EXECUTABLE_NO_TEXT" },
  });
  return (
    offer.text.includes('"shouldInitiateUpload":true') &&
    (await call(`Upload/${gnuBuildId}`, file)).status === 200 &&
    (await call("UploadFinished", { gnuBuildId })).status === 200
  );
}

/** Lays out a 64-bit ELF file: its headers, the data of the sections, and their table. */
function executable(codeBytes: number, others: readonly Section[]): Buffer {
  const names = stringTable([".text", ...others.map(({ name }) => name), ".shstrtab"]);
  const sections: Section[] = [
    { name: ".text", type: TYPES.noBits, data: Buffer.alloc(0) },
    ...others,
    { name: ".shstrtab", type: TYPES.strings, data: names.table },
  ];
  let offset = HEADERS_BYTES;
  const entries = sections.map(({ type, data, link = 0 }, index) => {
    const place = type === TYPES.noBits ? [6, BASE, 0, codeBytes] : [0, 0, offset, data.length];
    offset += data.length;
    const entryBytes = type === TYPES.symbols ? 24 : 0;
    return Buffer.concat([
      ints(4, names.offsets[index]!, type),
      ints(8, ...place),
      ints(4, link, 0),
      ints(8, 1, entryBytes),
    ]);
  });
  const identity = Buffer.from("7f454c46020101".padEnd(32, "0"), "hex");
  const counts = ints(2, 64, 56, 1, 64, sections.length + 1, sections.length);
  const header = [identity, ints(2, 2, 62), ints(4, 1), ints(8, BASE, 64, offset), ints(4, 0), counts];
  const segment = [ints(4, 1, 5), ints(8, 0, BASE, BASE, codeBytes, codeBytes, 0x1000)];
  return Buffer.concat([
    ...header,
    ...segment,
    ...sections.map(({ data }) => data),
    Buffer.alloc(64),
    ...entries,
  ]);
}

function stringTable(strings: readonly string[]): { table: Buffer; offsets: number[] } {
  const offsets = [1];
  for (const text of strings.slice(0, -1)) offsets.push(offsets.at(-1)! + text.length + 1);
  return { table: Buffer.from(`\0${strings.join("\0")}\0`), offsets };
}

/** Encodes little-endian integers of one width. */
function ints(widthBytes: number, ...values: number[]): Buffer {
  const bytes = Buffer.alloc(widthBytes * values.length);
  for (const [index, value] of values.entries())
    bytes.writeUIntLE(value, index * widthBytes, Math.min(widthBytes, 6));
  return bytes;
}
