import { describe, expect, it } from "@jest/globals";

import { listenProblem } from "./listen-problem.ts";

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
