import type { Auth } from "@hearth/auth";
import { FailedPreconditionError } from "@hearth/errors";
import type { Clock, Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import type { OidcSettings } from "./oidc-settings.ts";
import { OidcSignIn } from "./oidc-sign-in.ts";
import type { SignInDeps } from "./sign-in.ts";

export interface OpenSignInDeps {
  readonly auth: Auth | undefined;
  /** Whether the installation has other processes, which cannot read this one's cookies. */
  readonly lacksSharedSecret: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Prepares the ways of signing in. Returns undefined without `-auth.file`.
 *
 * @throws {FailedPreconditionError} if OIDC is configured, but could not work.
 */
export async function openSignIn(
  settings: OidcSettings,
  { auth, lacksSharedSecret, clock, random, logger }: OpenSignInDeps,
): Promise<SignInDeps | undefined> {
  const hasOidc = settings.issuerUrl !== "";
  if (hasOidc && !auth)
    throw new FailedPreconditionError(
      "-auth.oidc.issuer-url needs -auth.file, which gives groups their roles",
    );
  if (!auth) return undefined;
  if (hasOidc && lacksSharedSecret)
    throw new FailedPreconditionError(
      "-auth.oidc.issuer-url needs -auth.secret-file if there are several processes, because a sign-in may begin at one and end at another",
    );
  if (lacksSharedSecret)
    logger.warn("a browser that signs in here is unknown to all other processes; set -auth.secret-file");
  const deps = { auth, clock, random };
  return { ...deps, oidc: hasOidc ? await OidcSignIn.open(settings, deps) : undefined };
}
