import { beforeAll, describe, expect, it } from "@jest/globals";
import { buildSymbols } from "@hearth/testing";

import { fixtureFile, indexOf } from "../test/fixtures.ts";
import type { Layout } from "../test/make-layouts.ts";
import { framesIn, profileAt, type Mapping } from "../test/profiles.ts";

const LAYOUTS = JSON.parse(fixtureFile("layouts.json").toString()) as Layout[];
const PAGE_BYTES = 4096;
const NO_RANGE = { start: 0, limit: 0, offset: 0 };

const down = (value: number): number => value - (value % PAGE_BYTES);
const up = (value: number): number => down(value + PAGE_BYTES - 1);

describe.each(LAYOUTS)("$name", ({ files, image, code, addresses, functions }) => {
  const bias = image.start === 0 ? 0x55_d4_3a_7c_10_00 : 0;
  const toOffset = code.offset - code.address;
  const segment = { start: code.address, limit: code.address + code.size, offset: code.offset };
  const pages = { start: down(segment.start), limit: up(segment.limit), offset: down(code.offset) };
  const laterPages = { ...pages, start: pages.start + PAGE_BYTES, offset: pages.offset + PAGE_BYTES };
  const loaded = ({ start, limit, offset }: typeof pages) => ({
    start: start + bias,
    limit: limit + bias,
    offset,
  });

  describe.each(Object.entries(files))("with the %s", (_, file) => {
    let index: Buffer;
    beforeAll(async () => {
      index = (await indexOf(Buffer.from(file, "base64"))).bytes;
    });

    async function namesOf(shift: number, mapping: Mapping, others: number[] = []) {
      const profile = profileAt([...addresses.map((address) => address + shift), ...others], mapping);
      return (await framesIn(index, profile)).map((frames) => frames[0]?.name);
    }

    it.each<[string, number, Mapping]>([
      ["ELF addresses without a range", 0, NO_RANGE],
      ["ELF addresses up to 2^64 - 1, as from jemalloc_pprof", 0, { ...NO_RANGE, limit: 2n ** 64n - 1n }],
      ["ELF addresses up to 2^63 - 1", 0, { ...NO_RANGE, limit: 2n ** 63n - 1n }],
      ["ELF addresses in the segment's pages", 0, pages],
      ["ELF addresses in some of its pages", 0, laterPages],
      ["ELF addresses without an offset", 0, { ...pages, offset: 0 }],
      ["ELF addresses with the range of a process", 0, loaded(pages)],
      ["a process's pages", bias, loaded(pages)],
      ["a process's pages without an offset", bias, loaded({ ...pages, offset: 0 })],
      ["a process's exact segment", bias, loaded(segment)],
      ["a process's whole image", bias, loaded({ ...image, offset: 0 })],
      ["a process's image up to the code's end", bias, loaded({ ...image, limit: pages.limit, offset: 0 })],
      [
        "file offsets in a range of offsets",
        toOffset,
        { ...pages, start: pages.offset, limit: pages.limit + toOffset },
      ],
    ])("agrees with addr2line, given %s", async (_name, shift, mapping) => {
      expect(await namesOf(shift, mapping)).toEqual(functions);
    });

    it.each<[string, number, Mapping]>([
      ["file offsets without a range", toOffset, NO_RANGE],
      ["file offsets with the range of a process", toOffset, loaded(pages)],
      ["file offsets in a range from 0", toOffset, { ...NO_RANGE, limit: image.limit }],
      ["ELF addresses in a range from 0", 0, { ...NO_RANGE, limit: image.limit }],
      ["some of a process's pages", bias, loaded(laterPages)],
      ["a process's addresses without a range", bias, NO_RANGE],
    ])("gives no wrong name, given %s", async (_name, shift, mapping) => {
      const names = await namesOf(shift, mapping);
      expect(names.map((name, i) => name ?? functions[i])).toEqual(functions);
    });

    describe("if all stacks end in jemalloc", () => {
      // These functions lie so late that their file offsets could be addresses of other functions.
      const [callers, leaf] = [addresses.slice(6, 8), addresses[10]!];

      async function namesInHeapProfile(shift: number) {
        const stacks = callers.map((caller) =>
          [caller, leaf].map((address) => `0x${(address + shift).toString(16)}`).join(";"),
        );
        const { symbols } = buildSymbols(stacks);
        const profile = { ...symbols, mappings: profileAt([], NO_RANGE).mappings };
        const rename = (name: string) => (name === "work10" ? "prof_backtrace_impl" : name);
        const frames = await framesIn(index, profile, rename);
        return frames.map((each) => each[0]?.name);
      }

      it("names ELF addresses without a range, as from pprof_util 0.8.1", async () => {
        expect(await namesInHeapProfile(0)).toEqual(["work6", "prof_backtrace_impl", "work7"]);
      });

      it("gives no wrong name to file offsets, as from pprof_util 0.8.0", async () => {
        const want = toOffset === 0 ? ["work6", "prof_backtrace_impl", "work7"] : Array(3).fill(undefined);
        expect(await namesInHeapProfile(toOffset)).toEqual(want);
      });
    });

    it.each([0, 0x10, 0x7f_00_00_00])("names the others beside the stray address %d", async (stray) => {
      expect(await namesOf(0, NO_RANGE, [stray])).toEqual([...functions, undefined]);
    });
  });
});
