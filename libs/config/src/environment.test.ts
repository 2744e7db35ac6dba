import { describe, expect, it } from "@jest/globals";

import { isServiceLink } from "./environment.ts";

describe("isServiceLink", () => {
  it.each([
    { name: "HEARTH_SERVICE_HOST", value: "10.0.0.1" },
    { name: "HEARTH_QUERY_FRONTEND_SERVICE_PORT", value: "4040" },
    { name: "HEARTH_SERVICE_PORT_HTTP2", value: "4040" },
    { name: "HEARTH_SERVICE_PORT_GRPC_INTERNAL", value: "9095" },
    { name: "HEARTH_PORT", value: "tcp://10.0.0.1:4040" },
    { name: "HEARTH_SYSLOG_PORT", value: "udp://[fd00::1]:514" },
    { name: "HEARTH_SIGNAL_PORT", value: "sctp://10.0.0.1:38412" },
    { name: "HEARTH_PORT_4040_TCP", value: "tcp://10.0.0.1:4040" },
    { name: "HEARTH_PORT_4040_TCP_PROTO", value: "tcp" },
    { name: "HEARTH_PORT_4040_TCP_PORT", value: "4040" },
    { name: "HEARTH_PORT_4040_TCP_ADDR", value: "10.0.0.1" },
    { name: "HEARTH_SYSLOG_PORT_514_UDP_ADDR", value: "10.0.0.1" },
    { name: "HEARTH_SIGNAL_PORT_38412_SCTP", value: "sctp://10.0.0.1:38412" },
  ])("recognizes $name=$value", ({ name, value }) => {
    expect(isServiceLink(name, value)).toBe(true);
  });

  it.each([
    { name: "HEARTH_SERVER_GRPC_LISTN_PORT", value: "5041" },
    { name: "HEARTH_PORT", value: "4040" },
    { name: "HEARTH_PORT", value: "http://10.0.0.1:4040" },
    { name: "HEARTH_SERVER_HTTP_PORT_NUMBER", value: "4040" },
    { name: "HEARTH_PORT_4040_HTTP", value: "tcp://10.0.0.1:4040" },
    { name: "HEARTH_PORT_4040_TCP_HOST", value: "10.0.0.1" },
    { name: "HEARTH_PORT_HTTP_TCP", value: "tcp://10.0.0.1:4040" },
    { name: "HEARTH_SERVICE_HOSTS", value: "10.0.0.1" },
    { name: "HEARTH_SERVICE_PORTS", value: "4040" },
  ])("does not recognize $name=$value", ({ name, value }) => {
    expect(isServiceLink(name, value)).toBe(false);
  });
});
