import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type VcsSettings = SettingsOf<typeof vcsSettings>;

export const vcsSettings = defineSettings(
  "Source code",
  {
    enabled: setting.bool({
      flag: "vcs.enabled",
      default: true,
      doc: "Whether query frontends fetch source files and commits from GitHub when a client requests them.",
    }),
    clientId: setting.string({
      flag: "vcs.github-client-id",
      default: "",
      doc: "Client ID of the GitHub app that users sign in to. Without an app, only public repositories can be read.",
    }),
    clientSecret: setting.secret({
      flag: "vcs.github-client-secret",
      default: "",
      doc: "Client secret of the GitHub app. It also protects session cookies, so changing it ends all sessions.",
    }),
    callbackUrl: setting.string({
      flag: "vcs.github-callback-url",
      default: "",
      doc: "Where GitHub sends users after they sign in. Empty: the app's first callback URL.",
    }),
  },
  ({ clientId, clientSecret }) =>
    (clientId === "") === (clientSecret === "")
      ? []
      : ["-vcs.github-client-id and -vcs.github-client-secret must be set together"],
);
