import { shortHash, type TokenEntry } from "@hearth/auth";

/** Describes a token's entry, for lists and confirmations. */
export function describeToken({ name, grant, sha256, expiresUnixMs }: TokenEntry, nowMs: number) {
  const expiry =
    expiresUnixMs === Infinity ? "never" : new Date(expiresUnixMs).toISOString().replace(".000Z", "Z");
  return {
    name,
    tenants: grant.tenants === "all" ? "all" : [...grant.tenants].join(",") || "none",
    roles: [...grant.roles].join(",") || "none",
    hashes: sha256.map(shortHash).join(","),
    expires: expiresUnixMs <= nowMs ? `${expiry} (expired)` : expiry,
  };
}

export const RELOAD_NOTE =
  "Running servers notice the change within -auth.reload-period, by default 10 seconds.\n" +
  "On Kubernetes, upload the Secret first, and allow two minutes.";
