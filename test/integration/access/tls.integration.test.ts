/** Checks that everything which calls the server's own ports copes with TLS and tokens. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { authFileText, testToken } from "@hearth/auth/testing";

import { dispatch } from "../../../cli/src/dispatch.ts";
import { CA_PATH, TLS_FLAGS } from "../../support/certificates.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const START_TIMEOUT_MS = 180_000;
const folder = temporaryFolder("tls");
const tokenFile = join(folder.path, "token");
let server: ServerProcess;

beforeAll(async () => {
  const file = join(folder.path, "auth.yaml");
  writeFileSync(file, authFileText({ tokens: { ops: { roles: ["delete"] }, viewer: { roles: ["read"] } } }));
  writeFileSync(tokenFile, `${testToken("ops")}\n`);
  const admin = ["-admin-server.mode=additional", "-admin-server.http-listen-port=0"];
  server = await ServerProcess.start({
    dir: folder.path,
    flags: [...TLS_FLAGS, ...admin, `-auth.file=${file}`],
  });
}, START_TIMEOUT_MS);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

async function listDeletions(flags: readonly string[], env = {}): Promise<string> {
  let errors = "";
  const output = (write: (text: string) => unknown) => ({ write, on: () => undefined });
  const host = {
    stdout: output(() => true),
    stderr: output((text) => (errors += text)),
    env,
    once: () => undefined,
    cwd: () => folder.path,
    getuid: () => process.getuid?.(),
  };
  const exitCode = await dispatch(["delete-profiles", "--list", ...flags], host as unknown as NodeJS.Process);
  return exitCode === 0 ? "ok" : errors;
}

describe("delete-profiles", () => {
  const trusting = ["--ca-file", CA_PATH];
  it.each([
    { name: "a token", flags: [...trusting, "--token", testToken("ops")], want: /^ok$/u },
    { name: "a token in a file", flags: [...trusting, "--token-file", tokenFile], want: /^ok$/u },
    { name: "no token", flags: trusting, want: /give a valid token in HEARTH_TOKEN/u },
    { name: "another role", flags: [...trusting, "--token", testToken("viewer")], want: /--roles delete/u },
    { name: "no authority", flags: ["--token-file", tokenFile], want: /TLS failed.*--ca-file/u },
  ])("with $name", async ({ flags, want }) => {
    expect(await listDeletions(["--url", server.url, ...flags])).toMatch(want);
  });

  it(
    "needs only HEARTH_TOKEN beside the server, whose admin port it calls",
    async () => {
      expect(await listDeletions([`--server-pid=${server.pid}`], { HEARTH_TOKEN: testToken("ops") })).toBe(
        "ok",
      );
    },
    START_TIMEOUT_MS,
  );
});

it("the image's health check finds out that the port has TLS", async () => {
  const program = join(import.meta.dirname, "..", "..", "..", "deploy", "image", "hearth-ready");
  const url = `${server.url.replace("https:", "http:")}/ready`;
  const outcome = await new Promise((resolve) => {
    execFile(process.execPath, [program, url], (error, stdout) => resolve(error ?? stdout));
  });
  expect(outcome).toBe(`${url}: ready\n`);
});
