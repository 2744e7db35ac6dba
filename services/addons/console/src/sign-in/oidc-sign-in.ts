import { type Auth, seal, unseal } from "@hearth/auth";
import { ReloadingFile } from "@hearth/config";
import type { Clock, Random } from "@hearth/runtime";
import { authorityOf } from "@hearth/tenancy";
import { parseCookie } from "cookie";
import type { FastifyReply, FastifyRequest } from "fastify";

import { queryOf } from "../http/pages.ts";
import { MAX_COOKIE_VALUE_BYTES, setCookie } from "./cookies.ts";
import type { Challenge, OidcProvider, OidcUser } from "./oidc-provider.ts";
import type { OidcSettings } from "./oidc-settings.ts";

const PENDING_COOKIE = "hearth_sign_in";
const PENDING_MS = 10 * 60_000;

/**
 * A sign-in that has begun at the provider. The browser keeps it in a cookie, so any query frontend
 * can finish it.
 */
export interface PendingSignIn extends Challenge {
  readonly returnPath: string;
  readonly expiresUnixMs: number;
}

export interface OidcDeps {
  readonly auth: Auth;
  readonly clock: Clock;
  readonly random: Random;
}

/** Sends browsers to the OpenID Connect provider, and recognizes them when they come back. */
export class OidcSignIn {
  readonly settings: OidcSettings;
  readonly #deps: OidcDeps;
  readonly #secretFile: ReloadingFile<string> | undefined;
  #provider: Promise<OidcProvider> | undefined;

  /**
   * Does not contact the provider, so that a provider that is down cannot stop the server.
   *
   * @throws {FailedPreconditionError} if the file with the client secret cannot be read.
   */
  static async open(settings: OidcSettings, deps: OidcDeps): Promise<OidcSignIn> {
    const path = settings.clientSecretFile;
    const flag = "-auth.oidc.client-secret-file";
    const file = path ? await ReloadingFile.open({ flag, path, parse: (text) => text.trim() }) : undefined;
    return new OidcSignIn(settings, file, deps);
  }

  private constructor(settings: OidcSettings, secretFile: ReloadingFile<string> | undefined, deps: OidcDeps) {
    this.settings = settings;
    this.#secretFile = secretFile;
    this.#deps = deps;
  }

  /** Returns the configured redirect URL that has the host of the request, if there is one. */
  redirectUrlAt({ headers }: FastifyRequest): string | undefined {
    const host = String(headers["x-forwarded-host"] ?? authorityOf(headers)).toLowerCase();
    return this.settings.redirectUrls.find((url) => new URL(url).host === host);
  }

  /** Returns the provider's address to redirect to. It throws if the provider is unavailable. */
  async begin(
    reply: FastifyReply,
    target: Pick<PendingSignIn, "redirectUrl" | "returnPath">,
  ): Promise<string> {
    const { auth, clock, random } = this.#deps;
    const { url, challenge } = await (await this.#load()).begin(target.redirectUrl);
    const sealWith = (returnPath: string): string => {
      const pending: PendingSignIn = { ...challenge, returnPath, expiresUnixMs: clock.nowMs() + PENDING_MS };
      return seal(pending, auth.secrets.current.keysFor("sign-in cookie")[0]!, random).toString("base64url");
    };
    const sealed = sealWith(target.returnPath);
    setCookie(reply, {
      name: PENDING_COOKIE,
      // If the return path is too long for a cookie, the user returns to the start page instead.
      value: sealed.length <= MAX_COOKIE_VALUE_BYTES ? sealed : sealWith(""),
      lifetimeMs: PENDING_MS,
      isSecure: target.redirectUrl.startsWith("https:"),
    });
    return url;
  }

  /** Returns the sign-in that a callback belongs to, if this browser began it, and clears it. */
  takePending(reply: FastifyReply): PendingSignIn | undefined {
    const { auth, clock } = this.#deps;
    const { request } = reply;
    const sealed = Buffer.from(parseCookie(request.headers.cookie ?? "")[PENDING_COOKIE] ?? "", "base64url");
    const pending = unseal(sealed, auth.secrets.current.keysFor("sign-in cookie")) as
      | PendingSignIn
      | undefined;
    if (!pending || pending.expiresUnixMs <= clock.nowMs() || pending.state !== queryOf(request).get("state"))
      return undefined;
    setCookie(reply, { name: PENDING_COOKIE, value: "", lifetimeMs: 0 });
    return pending;
  }

  /** Asks the provider who has signed in. It throws if the provider does not confirm anybody. */
  async fetchUser(pending: PendingSignIn, request: FastifyRequest): Promise<OidcUser> {
    return (await this.#load()).finish(queryOf(request), pending);
  }

  #load(): Promise<OidcProvider> {
    this.#provider ??= import("./oidc-provider.ts").then(
      ({ OidcProvider }) => new OidcProvider(this.settings, () => this.#clientSecret()),
    );
    return this.#provider;
  }

  async #clientSecret(): Promise<string> {
    await this.#secretFile?.reload();
    return this.#secretFile?.current ?? this.settings.clientSecret;
  }
}
