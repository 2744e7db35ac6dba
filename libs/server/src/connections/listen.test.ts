import { describe, expect, it } from "@jest/globals";

import { listenOn, listenProblem } from "./listen.ts";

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

describe("listenProblem", () => {
  const place = {
    host: "10.9.9.9",
    port: 80,
    addressFlag: "-server.http-listen-address",
    portFlag: "-server.http-listen-port",
  };
  it.each([
    {
      code: "EADDRINUSE",
      want: "port 80 is already in use by another process or by another listener of this one: choose another with -server.http-listen-port",
    },
    {
      code: "EACCES",
      want: "permission denied to listen on port 80: choose a port above 1023 with -server.http-listen-port",
    },
    {
      code: "EADDRNOTAVAIL",
      want: '-server.http-listen-address must be an address of this machine without a port, or empty for all addresses: got "10.9.9.9"; the port is set with -server.http-listen-port',
    },
  ])("names the setting to change: $code", ({ code, want }) => {
    expect(listenProblem(Object.assign(new Error("listen"), { code }), place)).toMatchObject({
      message: want,
    });
  });
});
