import assert from "node:assert/strict";

import { systemClock } from "@hearth/runtime";

import { imageValues, type Images } from "./images.ts";
import { eventually, type Namespace } from "./namespace.ts";
import { step } from "./progress.ts";
import { SMALL_MICROSERVICES, type Release } from "./release.ts";
import { S3_SECRET_KEY } from "./tool-pods.ts";

const METASTORE = "pyroscope.components.metastore";
/** Longer than a node without a leader needs to count as ready, plus `minReadySeconds`. */
const STUCK_FOR_MS = 40_000;

/**
 * Checks that `helm upgrade` alone repairs a metastore whose pods are down, and that a faulty
 * upgrade of a healthy one still stops at the first pod.
 */
export async function testCorrections(release: Release, images: Images): Promise<void> {
  const { namespace } = release;
  await step("install with a wrong secret", async () => {
    await setSecretKey(namespace, "wrong");
    await release.submit({ ...SMALL_MICROSERVICES, ...imageValues(images.current) });
    for (const n of [0, 1, 2])
      await eventually(async () =>
        assert.match(await namespace.kubectl("logs", `hearth-metastore-${n}`), /retrying until it works/u),
      );
  });
  await step("correct the secret, and upgrade with the same values", async () => {
    await setSecretKey(namespace, S3_SECRET_KEY);
    await release.apply({});
    await release.test();
  });

  await step("upgrade to a metastore that its peers cannot reach", async () => {
    const others = (await namespace.pods("metastore")).slice(0, 2);
    await release.submit({ [`${METASTORE}.extraArgs`]: { "metastore.raft.bind-address": ":9098" } });
    await eventually(async () => {
      const asked = namespace.exec("hearth-metastore-2", "hearth-ready");
      await assert.rejects(asked, /the metastore has no leader/u);
    });
    await systemClock.sleep(STUCK_FOR_MS);
    assert.deepEqual((await namespace.pods("metastore")).slice(0, 2), others);
  });

  await step("give all metastore pods an image that does not exist", async () => {
    await release.submit({
      [`${METASTORE}.extraArgs`]: undefined,
      [`${METASTORE}.image.tag`]: "missing",
    });
    await namespace.kubectl("delete", "pods", "--selector=app.kubernetes.io/component=metastore");
    await eventually(async () => {
      const pods = await namespace.kubectl("get", "pods", "--selector=app.kubernetes.io/component=metastore");
      assert.equal(pods.match(/ImagePull/gu)?.length, 3);
    });
  });
  await step("correct the image", async () => {
    await release.apply({ [`${METASTORE}.image.tag`]: undefined });
    await release.test();
  });
}

async function setSecretKey(namespace: Namespace, key: string): Promise<void> {
  const patch = JSON.stringify({ stringData: { AWS_SECRET_ACCESS_KEY: key } });
  await namespace.kubectl("patch", "secret", "s3", "--patch", patch);
}
