import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { hashToken, newToken } from "@hearth/auth";
import { systemRandom } from "@hearth/runtime";

import { TEST_CERTIFICATE } from "../../faults/cluster/cluster.ts";
import { describeLoad, checkLoad } from "../../faults/cluster/load-report.ts";
import { SteadyLoad } from "../../faults/cluster/steady-load.ts";
import { push, queryStored, TENANT } from "../../faults/durability/client.ts";
import { imageValues, type Images } from "./images.ts";
import { eventually, type Namespace } from "./namespace.ts";
import { say, step } from "./progress.ts";
import { LIGHT_LOAD, SMALL_MICROSERVICES, type Release } from "./release.ts";
import { startProxy } from "./tool-pods.ts";

const SECRET = "hearth-auth";
const RIGHTS = { tenants: [TENANT], roles: ["write", "read"] };

interface Credentials {
  readonly tokens: readonly string[];
  readonly sharedSecrets: readonly string[];
  readonly admitsAnonymous?: boolean;
}

/**
 * Follows docs/operations/cluster.md under load: it turns authentication on, and then replaces a
 * token and the shared secret. The load counts every 401 as a lost request.
 */
export async function testAuthentication(release: Release, images: Images): Promise<void> {
  const { namespace } = release;
  const [oldToken, token] = [newToken(systemRandom), newToken(systemRandom)];
  const [oldSecret, secret] = [newToken(systemRandom), newToken(systemRandom)];
  await step("install", () => release.apply({ ...SMALL_MICROSERVICES, ...imageValues(images.current) }));
  using proxy = await startProxy(namespace, images.tools, (component) => `hearth-${component}`);
  await using load = SteadyLoad.start({ ...LIGHT_LOAD, url: proxy.url });
  const during = (name: string, action: () => Promise<unknown>) =>
    step(name, () => load.during(name, action));

  const stringData = filesOf({ tokens: [oldToken], sharedSecrets: [oldSecret], admitsAnonymous: true });
  await namespace.add({ apiVersion: "v1", kind: "Secret", metadata: { name: SECRET }, stringData });
  const withTokens = { "auth.existingSecret": SECRET, "auth.allowOpenIngress": false };
  await assert.rejects(release.submit(withTokens), /First upgrade with auth.sharedSecret/u);
  await during("hand out the shared secret", () =>
    release.apply({ "auth.sharedSecret.existingSecret": SECRET }),
  );
  await during("add the token file", () => release.apply(withTokens));
  const pods = await namespace.pods();

  await during("move clients to a token", async () => (load.token = oldToken));
  await during("remove anonymous, add a secret", () =>
    distribute(namespace, { tokens: [oldToken], sharedSecrets: [oldSecret, secret] }),
  );
  await expectRejection(proxy.url, undefined);
  await during("add a token, swap the secrets", () =>
    distribute(namespace, { tokens: [oldToken, token], sharedSecrets: [secret, oldSecret] }),
  );
  await during("move clients to the new token", async () => (load.token = token));
  await during("remove the old token and secret", () =>
    distribute(namespace, { tokens: [token], sharedSecrets: [secret] }),
  );
  await expectRejection(proxy.url, oldToken);

  const report = await load.finish();
  say(describeLoad(report));
  assert.deepEqual(report.offenses, []);
  assert.deepEqual(await namespace.pods(), pods, "rotation must not restart any pod");
  for (const { name } of pods) assert.doesNotMatch(await namespace.kubectl("logs", name), /internal token/u);
  await step("call the internal ports as an unauthenticated client", () => expectClosedPorts(namespace));
  await step("helm test", () => release.test());
  await checkTls(release);
  // A busy machine may miss the limits on latency, which should not hide the results above.
  assert.deepEqual(checkLoad(report), []);
}

function filesOf({ tokens, sharedSecrets, admitsAnonymous }: Credentials): Record<string, string> {
  const file = {
    tokens: [{ name: "agents", sha256: tokens.map(hashToken), ...RIGHTS }],
    ...(admitsAnonymous && { anonymous: RIGHTS }),
  };
  return { "auth.yaml": JSON.stringify(file), "shared-secret": sharedSecrets.join("\n") };
}

/** Changes both files in the Secret, and waits until every pod has reloaded both. */
async function distribute(namespace: Namespace, credentials: Credentials): Promise<void> {
  const names = (await namespace.pods()).map(({ name }) => name);
  const reloadsOf = async (pod: string): Promise<number> =>
    (await namespace.kubectl("logs", pod)).split("file reloaded").length - 1;
  const before = new Map<string, number>();
  for (const name of names) before.set(name, await reloadsOf(name));
  const patch = JSON.stringify({ stringData: filesOf(credentials) });
  await namespace.kubectl("patch", "secret", SECRET, "--patch", patch);
  // A change to a pod makes the kubelet update its volumes now, instead of within a minute or two.
  await namespace.kubectl("annotate", "--overwrite", "pods", ...names, `files=${hashToken(patch)}`);
  for (const [name, count] of before)
    await eventually(async () => assert.equal(await reloadsOf(name), count + 2));
}

async function expectRejection(url: string, token: string | undefined): Promise<void> {
  await assert.rejects(push(url, [{ service: "rejected", second: 1 }], { token }), { status: 401 });
  await assert.rejects(queryStored(url, "rejected", 1, { token }), { status: 401 });
}

async function expectClosedPorts(namespace: Namespace): Promise<void> {
  for (const port of [9095, 9099]) {
    const url = `http://localhost:${port}/hearth.metastore.v1.TenantService/GetTenants`;
    const request = JSON.stringify({ method: "POST", headers: { "content-type": "application/proto" } });
    const script = `fetch("${url}", ${request}).then(({ status }) => console.log(String(status)))`;
    assert.equal((await namespace.exec("hearth-metastore-0", "node", "--eval", script)).trim(), "401");
  }
}

/** Checks that probes and `helm test` work over TLS, with and without client certificates. */
async function checkTls(release: Release): Promise<void> {
  const [cert, key] = ["crt", "key"].map((ending) => readFileSync(`${TEST_CERTIFICATE}.${ending}`, "utf8"));
  const stringData = { "tls.crt": cert, "tls.key": key, "ca.crt": cert };
  await release.namespace.add({ apiVersion: "v1", kind: "Secret", metadata: { name: "tls" }, stringData });
  await step("turn TLS on", () => release.apply({ "tls.existingSecret": "tls" }));
  await step("helm test", () => release.test());
  await step("require client certificates", () =>
    release.apply({
      "tls.clientCa.existingSecret": "tls",
      "tls.clientAuth": "RequireAndVerifyClientCert",
      "tls.probeSecret": "tls",
    }),
  );
  await step("helm test", () => release.test());
  await assert.rejects(release.namespace.exec("hearth-metastore-0", "hearth-ready"));
}
