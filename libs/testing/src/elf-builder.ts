export interface ElfSketch {
  /** The build ID in hexadecimal. If omitted, the file's note is not a build ID note. */
  readonly buildId?: string;
  readonly is32Bit?: boolean;
  readonly isBigEndian?: boolean;
  /** Whether to describe the note with a program header instead of a section header. */
  readonly hasNoSections?: boolean;
  /** The offset of the note, which is the last thing in the file. Must be at least 128. */
  readonly noteOffset?: number;
}

/** Builds a minimal ELF file: a header, a table with one entry, filler and a note. */
export function buildElf(sketch: ElfSketch): Buffer<ArrayBuffer> {
  const {
    buildId = "",
    is32Bit = false,
    isBigEndian = false,
    hasNoSections = false,
    noteOffset = 128,
  } = sketch;
  const noteBytes = 16 + buildId.length / 2;
  const file = Buffer.alloc(noteOffset + noteBytes, "filler.").fill(0, 0, 128);
  const word = is32Bit ? 4 : 8;
  let at = 16;
  const write = (width: number, ...values: number[]): void => {
    for (const value of values) {
      const bytes = Buffer.from(value.toString(16).padStart(2 * width, "0"), "hex");
      file.set(isBigEndian ? bytes : bytes.toReversed(), at);
      at += width;
    }
  };
  file.set([0x7f, 0x45, 0x4c, 0x46, is32Bit ? 1 : 2, isBigEndian ? 2 : 1, 1]);
  write(2, 2, 62);
  write(4, 1);
  write(word, 0, 64, 64);
  write(4, 0);
  write(2, 40 + 3 * word, 8 + 6 * word, Number(hasNoSections), 16 + 6 * word, Number(!hasNoSections), 0);
  at = 64;
  if (hasNoSections) {
    write(4, ...(is32Bit ? [4] : [4, 0]));
    write(word, noteOffset, 0, 0, noteBytes);
  } else {
    write(4, 0, 7);
    write(word, 0, 0, noteOffset, noteBytes);
  }
  at = noteOffset;
  write(4, 4, buildId.length / 2, buildId === "" ? 1 : 3);
  file.write(`474e5500${buildId}`, at, "hex");
  return file;
}
