import assert from "node:assert/strict";
import { join } from "node:path";

import { systemClock } from "@hearth/runtime";

import { SteadyLoad } from "../../faults/cluster/steady-load.ts";
import { runProgram } from "../../support/commands.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { rebuildBesideServer } from "./disruptions.ts";
import { imageValues, type Images } from "./images.ts";
import { step } from "./progress.ts";
import { LIGHT_LOAD, SMALL_MICROSERVICES, type Release } from "./release.ts";
import { BUCKET_DIR, startProxy } from "./tool-pods.ts";

const STORAGE = "pyroscope.structuredConfig.storage";
/** Long enough for compaction, so that the bucket has both blocks and the segments they replace. */
const LOAD_MS = 30_000;

/**
 * Moves from a single binary without a bucket to microservices, and on to a single binary with a
 * bucket. Clients keep their addresses, and every profile must be found exactly once.
 */
export async function testModeSwitch(release: Release, images: Images): Promise<void> {
  await step("install a single binary without a bucket", () =>
    release.apply({ ...imageValues(images.current), [STORAGE]: null }),
  );
  using proxy = await startProxy(release.namespace, images.tools, (component) =>
    component === "distributor" ? "hearth" : "hearth-query-frontend",
  );
  const loads: SteadyLoad[] = [];
  const pushAndCheck = async (pod: string): Promise<void> => {
    await using load = SteadyLoad.start({ ...LIGHT_LOAD, url: proxy.url });
    loads.push(load);
    await load.during("push", () => systemClock.sleep(LOAD_MS));
    await step(`rebuild the index in ${pod}, which is healthy`, () =>
      load.during("rebuild", () => rebuildBesideServer(release, pod)),
    );
    for (const each of loads) assert.deepEqual((await each.finish()).offenses, []);
  };

  await pushAndCheck("hearth-0");
  await step("switch to microservices", () =>
    followSteps(release, { ...SMALL_MICROSERVICES, [STORAGE]: undefined }),
  );
  await pushAndCheck("hearth-metastore-1");
  const withoutMicroservices = Object.keys(SMALL_MICROSERVICES).map((path) => [path, undefined]);
  await step("switch back", () => followSteps(release, Object.fromEntries(withoutMicroservices)));
  await pushAndCheck("hearth-0");
}

/**
 * Checks that Helm rejects the change, and then runs the commands in its message as printed. We
 * leave out the last step, so that the next switch has to deal with outdated volumes.
 */
async function followSteps(release: Release, changes: Readonly<Record<string, unknown>>): Promise<void> {
  const { namespace } = release;
  const pods = await namespace.pods();
  const rejection = await release.submit(changes).then(() => "Helm accepted the switch", String);
  assert.match(rejection, /would start without the index/u);
  assert.deepEqual(await namespace.pods(), pods);

  const folder = temporaryFolder("switch");
  try {
    for (const text of rejection.split("\n* ").slice(1, -1)) {
      if (text.includes("`helm upgrade` again")) await release.submit(changes);
      if (text.includes("aws s3 sync"))
        await namespace.kubectl("cp", `${join(folder.path, "hearth-profiles")}/.`, `s3:${BUCKET_DIR}`);
      for (const command of text.match(/(?<=^ {4})kubectl .*/gmu) ?? [])
        await runProgram("sh", ["-c", `cd "$0" && ${command}`, folder.path]);
    }
  } finally {
    folder.remove();
  }
  await release.settle();
  await release.test();
}
