import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "@jest/globals";

import { readUntrustedPath } from "./assistant-files.ts";

const folder = mkdtempSync(join(tmpdir(), "assistant-files-"));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, content: string): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

async function expectRejection(path: string): Promise<void> {
  const error = await readUntrustedPath(path, path).catch((thrown: unknown) => thrown);
  expect(String(error)).toContain("is not a profile");
  expect(String(error)).not.toContain("canary");
}

it.each([
  [".git-credentials", "https://ann:canary@git.example.com\n"],
  ["key.json", '{"nodes": [], "samples": [], "startTime": canary}'],
  ["key.cpuprofile", '{"key": canary}'],
  ["pins", "canary 1234\n"],
  ["database.txt", "user=ann;password=canary;port 5432\n"],
])("shows nothing of %s", (name, content) => expectRejection(write(name, content)));

it.each(["folded", "lines"])("is not fooled by a link that ends in .%s", async (extension) => {
  const link = join(folder, `link.${extension}`);
  symlinkSync(write(`secret-${extension}`, "ann;canary 1234\n"), link);
  await expectRejection(link);
});

it("reads folded stacks by their extension, and quotes no defective line", async () => {
  const path = write("cpu.folded", "main;work 7\nmain;rest 2\ncanary\n");
  const [file] = (await readUntrustedPath(path, path))!;
  expect(file?.content.warnings).toEqual([`${path} has defects, so some samples may be missing`]);
});
