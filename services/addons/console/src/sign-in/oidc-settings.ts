import { defineSettings, setting, type SettingsOf } from "@hearth/config";
import { isLoopback } from "@hearth/tenancy";

export type OidcSettings = SettingsOf<typeof oidcSettings>;

/** The provider sends browsers back to this path. */
export const CALLBACK_PATH = "oidc-callback";

export const oidcSettings = defineSettings(
  "Sign-in with OpenID Connect",
  {
    issuerUrl: setting.string({
      flag: "auth.oidc.issuer-url",
      default: "",
      category: "basic",
      doc: "URL of an OpenID Connect provider. Setting it lets people sign in there, with the rights of their `groups` in -auth.file.",
    }),
    clientId: setting.string({
      flag: "auth.oidc.client-id",
      default: "",
      category: "basic",
      doc: "ID under which Hearth is registered at the provider.",
    }),
    clientSecret: setting.secret({
      flag: "auth.oidc.client-secret",
      default: "",
      doc: "Secret of that registration. A public client has none.",
    }),
    clientSecretFile: setting.string({
      flag: "auth.oidc.client-secret-file",
      default: "",
      category: "basic",
      doc: "File with the client secret. It is read again for each sign-in.",
    }),
    redirectUrls: setting.list({
      flag: "auth.oidc.redirect-url",
      default: [],
      category: "basic",
      doc: `Hearth's address as browsers see it, followed by /${CALLBACK_PATH}. If Hearth has several addresses, such as that of the admin port, list one URL for each.`,
    }),
    scopes: setting.list({
      flag: "auth.oidc.scopes",
      default: ["email", "profile"],
      doc: "Scopes to ask for besides `openid`. Some providers reveal groups only with the scope `groups`.",
    }),
    groupsClaim: setting.string({
      flag: "auth.oidc.groups-claim",
      default: "groups",
      doc: "Claim that lists a user's groups. Dots lead into nested claims, as in `realm_access.roles`.",
    }),
  },
  ({ issuerUrl, clientId, clientSecret, clientSecretFile, redirectUrls }) => {
    if (issuerUrl === "")
      return clientId === "" && redirectUrls.length === 0
        ? []
        : ["-auth.oidc.issuer-url is required with the other settings of -auth.oidc"];
    const problems: string[] = [];
    if (!isSafeIssuer(URL.parse(issuerUrl)))
      problems.push("-auth.oidc.issuer-url must be an https:// URL, or an http:// URL on this machine");
    if (clientId === "") problems.push("-auth.oidc.client-id is required with -auth.oidc.issuer-url");
    if (clientSecret !== "" && clientSecretFile !== "")
      problems.push("-auth.oidc.client-secret and -auth.oidc.client-secret-file exclude each other");
    if (redirectUrls.length === 0 || !redirectUrls.every(isCallback))
      problems.push(
        `-auth.oidc.redirect-url must be a URL such as https://hearth.example.com/${CALLBACK_PATH}`,
      );
    return problems;
  },
);

function isSafeIssuer(url: URL | null): boolean {
  return url?.protocol === "https:" || (url?.protocol === "http:" && isLoopback(url.hostname));
}

function isCallback(url: string): boolean {
  return URL.canParse(url) && /^https?:\/\/[^?#]+$/u.test(url) && url.endsWith(`/${CALLBACK_PATH}`);
}
