import type { Budget } from "../budget.ts";
import { Cursor } from "../cursor.ts";
import { findSection, type ElfFile } from "../elf/elf-file.ts";
import { loadSection } from "../elf/sections.ts";

const MAX_ID_BYTES = 20;

/**
 * Returns the ID of the supplementary file into which dwz has moved a part of the DWARF, if any.
 * The section also has that file's path, which means nothing on another machine.
 */
export async function supplementIdOf(elf: ElfFile, budget: Budget): Promise<string | undefined> {
  const section = findSection(elf, ".gnu_debugaltlink", ".debug_sup");
  if (!section) return undefined;
  const bytes = await loadSection(elf, section, budget);
  const input = new Cursor(bytes, section.name);
  const isStandard = section.name === ".debug_sup";
  // Source: DWARF 5, section 7.3.6. A nonzero byte here means that this file is the supplement.
  if (isStandard && input.seek(2).uint8() !== 0) return undefined;
  input.skipText();
  const length = isStandard ? input.unsigned() : bytes.length - input.position;
  if (length === 0 || length > MAX_ID_BYTES) throw input.corrupt(`it has an ID of ${length} bytes`);
  return bytes.toString("hex", input.skip(length), input.position);
}
