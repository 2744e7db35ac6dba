import { describe, expect, it } from "@jest/globals";

import { listenOn } from "./listen-addresses.ts";

/**
 * Calls `listenOn` with a fake bind function that fails for the addresses in `failures`.
 *
 * @returns the addresses that `listenOn` tried, in order.
 */
async function addressesTried(host: string, failures: Readonly<Record<string, string>>): Promise<string[]> {
  const tried: string[] = [];
  await listenOn(host, (address) => {
    tried.push(address);
    const code = failures[address];
    return code === undefined ? Promise.resolve() : Promise.reject(Object.assign(new Error(code), { code }));
  });
  return tried;
}

describe("listenOn", () => {
  it.each([
    { name: "uses only a configured address", host: "127.0.0.1", failures: {}, want: ["127.0.0.1"] },
    { name: "accepts an IPv6 address in brackets", host: "[::1]", failures: {}, want: ["::1"] },
    { name: "uses IPv4 for localhost", host: "localhost", failures: {}, want: ["127.0.0.1"] },
    { name: "uses one socket for IPv6 and IPv4 by default", host: "", failures: {}, want: ["::"] },
    {
      name: "falls back to IPv4 if the kernel has no IPv6",
      host: "",
      failures: { "::": "EAFNOSUPPORT" },
      want: ["::", "0.0.0.0"],
    },
    {
      name: "falls back to IPv4 if a container has no IPv6 addresses",
      host: "",
      failures: { "::": "EADDRNOTAVAIL" },
      want: ["::", "0.0.0.0"],
    },
  ])("$name", async ({ host, failures, want }) => {
    await expect(addressesTried(host, failures)).resolves.toEqual(want);
  });

  it.each([
    { name: "fails if the port is in use, without trying IPv4", host: "", failures: { "::": "EADDRINUSE" } },
    {
      name: "fails if a configured IPv6 address is unavailable",
      host: "::1",
      failures: { "::1": "EADDRNOTAVAIL" },
    },
  ])("$name", async ({ host, failures }) => {
    await expect(addressesTried(host, failures)).rejects.toThrow(/^EADDR/u);
  });
});
