import { execFile } from "node:child_process";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "@jest/globals";
import { S3TestServer } from "@hearth/testing";

import { cleanEnvironment } from "../../support/clean-environment.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const HEARTH = process.env["SERVER_BUNDLE"] ?? join(import.meta.dirname, "../../../scripts/start.mjs");
const TIMEOUT_MS = 180_000;

function hearth(...words: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [HEARTH, ...words], { env: cleanEnvironment() }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

describe("access to the bucket", () => {
  const folder = temporaryFolder("access");
  afterAll(() => folder.remove());

  it(
    "is checked step by step by `storage check`, which leaves nothing behind",
    async () => {
      await using s3 = await S3TestServer.start();
      expect(await hearth("storage", "check", ...s3.flags)).toMatchObject({ code: 0 });
      s3.plan = ({ operation }) => (operation === "list" ? "access-denied" : undefined);
      expect(await hearth("storage", "check", ...s3.flags)).toEqual({
        code: 3,
        output: expect.stringMatching(/write +ok.*read +ok.*list +FAILED.*needs s3:ListBucket.*delete +ok/su),
      });
      expect(s3.objects.size).toBe(0);
    },
    TIMEOUT_MS,
  );

  it(
    "is awaited at startup, except for the permission to delete",
    async () => {
      await using s3 = await S3TestServer.start();
      s3.plan = ({ operation }) => (operation === "put" ? "access-denied" : undefined);
      await using server = await ServerProcess.launch({ dir: folder.path, flags: s3.flags });
      await server.waitUntilReady({ orLogs: /needs s3:PutObject.*retrying/u });
      const ready = await fetch(`${server.url}/ready?scope=process`);
      expect([ready.status, await ready.text()]).toEqual([
        503,
        expect.stringContaining("needs s3:PutObject"),
      ]);
      s3.plan = ({ operation }) => (operation === "delete" ? "access-denied" : undefined);
      await server.waitUntilReady();
      expect(server.logs).toContain("needs s3:DeleteObject");
      const config = await (await fetch(`${server.url}/api/v1/status/config`)).text();
      expect(config).toContain("secret_access_key");
      expect(config + server.logs).not.toContain("test-secret");
    },
    TIMEOUT_MS,
  );
});
