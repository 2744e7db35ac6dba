import { defineSettings, setting, type SettingsOf } from "../setting.ts";

export type AdminServerSettings = SettingsOf<typeof adminServerSettings>;

export const adminServerSettings = defineSettings("Admin server", {
  mode: setting.choice({
    flag: "admin-server.mode",
    oneOf: ["disabled", "additional", "exclusive"],
    default: "disabled",
    category: "basic",
    doc: "Where operator pages, metrics and the deletion of profiles are served: on the port for clients (disabled), on that port and an additional one (additional), or only on the additional one (exclusive). /ready and /live are always served on the port for clients.",
  }),
  httpListenAddress: setting.string({
    flag: "admin-server.http-listen-address",
    default: "localhost",
    doc: "Address to listen on for operators. With localhost, only this machine can connect. Empty: all addresses, IPv6 and IPv4.",
  }),
  httpListenPort: setting.int({
    flag: "admin-server.http-listen-port",
    default: 4042,
    min: 0,
    max: 65_535,
    doc: "Port for operators. 0: any free port.",
  }),
  allowRemoteChanges: setting.bool({
    flag: "admin-server.allow-remote-changes",
    default: false,
    doc: "Let other machines change the cluster and delete profiles or tenants through the port for operators. By default, they can only read there. Enable this only if nobody but operators can reach that port.",
  }),
});
