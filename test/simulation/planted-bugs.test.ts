import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { PLANTED_BUGS as RAFT_BUGS } from "../../libs/raft-node/test/simulation/planted-bugs.ts";
import { PLANTED_BUGS } from "./planted-bugs.ts";

const ROOT = join(import.meta.dirname, "..", "..");

// Only the nightly run plants every bug, so a refactoring would otherwise break it unnoticed.
it("each planted bug replaces text that occurs exactly once", () => {
  const edits = [...RAFT_BUGS, ...PLANTED_BUGS.flatMap((bug) => bug.edits)];
  const outdated = edits.filter(
    ({ file, find }) => readFileSync(join(ROOT, file), "utf8").split(find).length !== 2,
  );
  expect(outdated).toEqual([]);
});
