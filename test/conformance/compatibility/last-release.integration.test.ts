import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { runProgram } from "../../support/commands.ts";
import { earlierSources } from "../../support/last-release.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const repository = temporaryFolder("tags");
afterAll(() => repository.remove());

const git = (...args: string[]): Promise<string> => runProgram("git", ["-C", repository.path, ...args]);

it("upgrades start from the working tree until there is a release, and then from the highest one", async () => {
  const commit = async (version: string): Promise<void> => {
    writeFileSync(join(repository.path, "version"), version);
    await git("add", "version");
    await git(
      "-c",
      "user.name=test",
      "-c",
      "user.email=test@example.com",
      "commit",
      "--no-gpg-sign",
      "-m",
      version,
    );
    await git("tag", "--no-sign", version);
  };
  await git("init");
  await commit("v0.1.0-rc.1");
  expect(await earlierSources(repository.path)).toMatchObject({ path: repository.path });

  for (const version of ["v0.9.0", "v0.10.0", "v0.11.0-rc.1"]) await commit(version);
  using sources = await earlierSources(repository.path);
  expect(readFileSync(join(sources.path, "version"), "utf8")).toBe("v0.10.0");
});
