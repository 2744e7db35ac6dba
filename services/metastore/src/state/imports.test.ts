import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { expect, it } from "@jest/globals";

it("the state machine imports no policy from planning/, not even indirectly", () => {
  const files = new Set(["state/metastore-state-machine.ts"]);
  for (const file of files) {
    const source = readFileSync(new URL(`../../src/${file}`, import.meta.url), "utf8");
    for (const [, path] of source.matchAll(/"(\.\.?\/[^"]+\.ts)"/gu))
      files.add(posix.join(file, "..", path!));
  }
  expect(files).toContain("compaction/job-table.ts");
  expect([...files].filter((file) => file.startsWith("planning/"))).toEqual([]);
});
