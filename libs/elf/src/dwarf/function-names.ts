import { grown } from "@hearth/columns";
import { PairInterner } from "@hearth/symbols";
import type { CodeMap } from "../code-map.ts";
import { Attributes, Attr } from "./abbreviations.ts";
import type { DwarfFile, Unit } from "./dwarf-file.ts";
import { Form } from "./forms.ts";

/** Real DWARF needs up to three references to reach a name. Crafted references may form a loop. */
const MAX_LINKS = 8;

/**
 * Finds the names of functions. An entry with code rarely has a name itself. It refers to an
 * abstract function, which may refer to a declaration, possibly in another compilation unit or
 * file.
 */
export class FunctionNames {
  readonly #map: CodeMap;
  readonly #main: DwarfFile;
  /** Numbers the entries that were referred to, by file and offset. */
  readonly #entries: PairInterner;
  #names = new Uint32Array(0);
  readonly #linked = new Attributes();

  constructor(main: DwarfFile, map: CodeMap) {
    this.#map = map;
    this.#main = main;
    this.#entries = new PairInterner(64, map.budget);
  }

  /**
   * Returns the linkage name of an entry if there is one, and otherwise its plain name, as an ID in
   * `CodeMap.strings`. This moves the cursor of `.debug_info`.
   */
  of(unit: Unit, entry: Attributes): number {
    const isNamed = entry.has(Attr.linkageName) || entry.has(Attr.name);
    const link = isNamed ? undefined : linkOf(unit, entry);
    if (!link) return this.#follow(unit, entry);
    const id = this.#entries.intern(link.file === this.#main ? 0 : 1, link.offset >>> 0);
    if (id >= this.#names.length) this.#names = grown(this.#names, id + 1, this.#map.budget);
    return (this.#names[id] ||= this.#follow(unit, entry));
  }

  #follow(firstUnit: Unit, first: Attributes): number {
    let [unit, entry] = [firstUnit, first];
    let plain: Uint8Array | undefined;
    for (let links = 0; links < MAX_LINKS; links++) {
      const linkageName = unit.textOf(entry, Attr.linkageName);
      if (linkageName) return this.#map.intern(linkageName);
      plain ??= unit.textOf(entry, Attr.name);
      const link = linkOf(unit, entry);
      if (!link) break;
      const isNear = link.file === unit.file && link.offset >= unit.start && link.offset < unit.end;
      if (!isNear) unit = link.file.unitAt(link.offset);
      const input = link.file.sections.info.seek(link.offset);
      unit.abbreviations.read(input, unit.abbreviations.next(input), (entry = this.#linked));
      this.#map.budget.step(input.position - link.offset);
    }
    return plain ? this.#map.intern(plain) : 0;
  }
}

function linkOf(unit: Unit, entry: Attributes): { file: DwarfFile; offset: number } | undefined {
  const attr = entry.has(Attr.abstractOrigin) ? Attr.abstractOrigin : Attr.specification;
  const form = entry.forms[attr]!;
  const value = entry.get(attr);
  const { file } = unit;
  if (form >= Form.ref1 && form <= Form.refUdata) return { file, offset: unit.start + value };
  if (form === Form.refAddr) return { file, offset: value };
  const isShared = form === Form.gnuRefAlt || form === Form.refSup4 || form === Form.refSup8;
  return isShared && file.supplement ? { file: file.supplement, offset: value } : undefined;
}
