import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import type { Content } from "./merger.ts";
import { OutputSpool, type SpooledOutput } from "./output-spool.ts";

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));

function write(output: SpooledOutput, ...parts: string[]): Content {
  for (const part of parts) output.write(bytes(part));
  return output.finish();
}

function textOf(content: Content): string {
  const raw = content.type === "memory" ? content.bytes : readFileSync(content.path);
  return `${content.type}: ${Buffer.from(raw).toString()}`;
}

describe("OutputSpool", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "hearth-spool-test-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("keeps outputs in memory up to the limit, and writes the others to files as a whole", () => {
    using spool = new OutputSpool(join(folder, "job"), 10);
    expect(textOf(write(spool.open(), "abc", "def"))).toBe("memory: abcdef");
    expect(textOf(write(spool.open(), "12", "34", "5", "6"))).toBe("file: 123456");
    // The second output released its memory when it spilled to a file, so the next four bytes still
    // fit in memory.
    expect(textOf(write(spool.open(), "ghij"))).toBe("memory: ghij");
    expect(textOf(write(spool.open(), "k", ""))).toBe("file: k");
    expect(readdirSync(join(folder, "job")).sort()).toEqual(["1.block", "3.block"]);
  });

  it("creates no folder while it needs no file", () => {
    using spool = new OutputSpool(join(folder, "job"), 10);
    write(spool.open(), "abc");
    expect(readdirSync(folder)).toEqual([]);
  });

  it("reports an error of this machine when a file cannot be written", () => {
    writeFileSync(join(folder, "job"), "a file in place of the folder");
    using spool = new OutputSpool(join(folder, "job"), 0);
    expect(() => write(spool.open(), "abc")).toThrow("cannot use a temporary file: errno=EEXIST");
  });

  it("closes files of unfinished outputs", () => {
    const spool = new OutputSpool(join(folder, "job"), 0);
    const output = spool.open();
    output.write(bytes("abc"));
    spool[Symbol.dispose]();
    expect(() => output.write(bytes("d"))).toThrow("after finish()");
  });
});
