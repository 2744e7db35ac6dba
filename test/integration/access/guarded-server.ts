import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { authFileText, type TestAuthFile, testToken } from "@hearth/auth/testing";
import type { DeclaredRoute } from "@hearth/server";
import { ROLES } from "@hearth/tenancy";
import { freePorts } from "@hearth/testing";

import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

export const TENANT = "shop";

/** There is one token for each role, named after it. */
export const TOKENS: NonNullable<TestAuthFile["tokens"]> = {
  ...Object.fromEntries(
    ROLES.map((role) => [
      role,
      { roles: [role], tenants: role === "monitor" || role === "operate" ? "all" : [TENANT] },
    ]),
  ),
  expired: { roles: ROLES, tenants: "all", expires: "2020-01-01" },
  foreign: { roles: ["write", "read", "edit", "delete"], tenants: ["ads"] },
};

export interface GuardedServer extends AsyncDisposable {
  readonly process: ServerProcess;
  readonly urls: Readonly<Record<"client" | "admin", string>>;
  /** Replaces the token file. */
  writeTokens(text: string): void;
}

export function bearer(tokenName: string): { authorization: string } {
  return { authorization: `Bearer ${testToken(tokenName)}` };
}

/** Starts a multi-tenant server with {@link TOKENS} and an admin port. */
export async function startGuardedServer(): Promise<GuardedServer> {
  const folder = temporaryFolder("access");
  const path = join(folder.path, "auth.yaml");
  const writeTokens = (text: string): void => {
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  };
  writeTokens(authFileText({ tokens: TOKENS }));
  const [adminPort] = await freePorts(1);
  const server = await ServerProcess.start({
    dir: folder.path,
    flags: [
      ...longPushTimeouts,
      `-auth.file=${path}`,
      "-auth.reload-period=50ms",
      "-auth.multitenancy-enabled=true",
      "-admin-server.mode=additional",
      `-admin-server.http-listen-port=${adminPort}`,
    ],
  });
  return {
    process: server,
    urls: { client: server.url, admin: `http://127.0.0.1:${adminPort}` },
    writeTokens,
    async [Symbol.asyncDispose]() {
      await server.kill("SIGKILL");
      folder.remove();
    },
  };
}

/** Asks a port what it serves. The response comes from the declarations that it enforces. */
export async function declaredRoutes(url: string): Promise<DeclaredRoute[]> {
  const response = await fetch(`${url}/api/v1/status/routes`, { headers: bearer("monitor") });
  return ((await response.json()) as { routes: DeclaredRoute[] }).routes;
}
