import type { Clock } from "@hearth/runtime";
import { type Logger, MetricRegistry, noopLogger } from "@hearth/telemetry";
import type { Role } from "@hearth/tenancy";

import { Auth } from "../../src/auth.ts";
import { AuditLog } from "../../src/observation/audit-log.ts";
import { Secrets } from "../../src/secrets/secrets.ts";
import { type AuthFile, parseAuthFile } from "../../src/tokens/auth-file.ts";
import { hashToken } from "../../src/tokens/token.ts";

export interface TestRights {
  readonly tenants?: readonly string[] | "all";
  readonly roles: readonly Role[];
}

export interface TestAuthFile {
  /** The secret of each token is `testToken(name)`. */
  readonly tokens?: Readonly<Record<string, TestRights & { readonly expires?: string }>>;
  readonly groups?: Readonly<Record<string, TestRights>>;
  readonly anonymous?: TestRights;
}

export function testToken(name: string): string {
  return `hearth_${hashToken(name)}`;
}

/** Returns the text of a file for `-auth.file`. */
export function authFileText({ tokens = {}, groups = {}, anonymous }: TestAuthFile): string {
  return JSON.stringify({
    tokens: Object.entries(tokens).map(([name, rest]) => ({
      name,
      sha256: [hashToken(testToken(name))],
      ...rest,
    })),
    groups: Object.entries(groups).map(([name, rest]) => ({ name, ...rest })),
    anonymous,
  });
}

/**
 * Creates an `Auth` without files. `replace` stands for editing the token file and reloading it.
 */
export function testAuth(
  content: TestAuthFile,
  {
    clock,
    logger = noopLogger,
    registry = new MetricRegistry(),
  }: { clock: Clock; logger?: Logger; registry?: MetricRegistry },
): { auth: Auth; replace: (content: TestAuthFile) => void } {
  const parse = (next: TestAuthFile): AuthFile => parseAuthFile("auth.yaml", authFileText(next));
  const file = { current: parse(content) };
  const secrets = { current: new Secrets(["a secret for tests"]) };
  const auth = new Auth({ file, secrets, clock, registry, audit: new AuditLog(logger, clock) });
  const replace = (next: TestAuthFile): void => {
    file.current = parse(next);
    auth.applyChanges();
  };
  return { auth, replace };
}
