import { seededRandom } from "@hearth/runtime";
import { afterAll, expect, it } from "@jest/globals";

import { temporaryFolder } from "../../support/temporary-folder.ts";
import { crashRound, finalCheck } from "./crash-rounds.ts";
import { Ledger } from "./ledger.ts";
import { durabilityFlags } from "./quick-flags.ts";

const folder = temporaryFolder("kill");
afterAll(() => folder.remove());

it("a server that is killed under load returns every acknowledged profile exactly once", async () => {
  const options = { dir: folder.path, flags: durabilityFlags(folder.path) };
  const [ledger, random] = [new Ledger(), seededRandom(1)];
  const { offenses, acknowledgedCount } = await crashRound(options, ledger, random);
  expect(offenses).toEqual([]);
  expect(acknowledgedCount).toBeGreaterThan(0);
  expect(await finalCheck(options, ledger)).toEqual([]);
}, 180_000);
