import type { TlsOptions } from "node:tls";

import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type HttpTlsSettings = SettingsOf<typeof httpTlsSettings>;

/** Maps the standard names of the default TLS 1.2 cipher suites to OpenSSL's names. */
const DEFAULT_SUITES = new Map([
  ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"],
  ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"],
  ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"],
  ["TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"],
  ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"],
]);
const TLS12_SUITES = new Map([
  ...DEFAULT_SUITES,
  ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"],
  ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"],
  ["TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"],
  ["TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"],
]);
/** As in Go, these are always enabled, and naming them has no effect. */
const TLS13_SUITES = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"];

const MIN_VERSIONS = new Set(["", "VersionTLS12", "VersionTLS13"]);
const VERIFYING = ["VerifyClientCertIfGiven", "RequireAndVerifyClientCert"];

/** The settings for TLS on the ports for clients and operators. They have Pyroscope's names. */
export const httpTlsSettings = defineSettings(
  "TLS for clients and operators",
  {
    certPath: setting.string({
      flag: "server.http-tls-cert-path",
      yaml: "server.http_tls_config.cert_file",
      default: "",
      category: "basic",
      doc: "PEM file with the server's certificate, followed by any intermediate ones. Together with the key, it turns TLS on for the ports for clients and operators.",
    }),
    keyPath: setting.string({
      flag: "server.http-tls-key-path",
      yaml: "server.http_tls_config.key_file",
      default: "",
      category: "basic",
      doc: "PEM file with the unencrypted private key of the certificate.",
    }),
    clientAuth: setting.string({
      flag: "server.http-tls-client-auth",
      yaml: "server.http_tls_config.client_auth_type",
      default: "",
      doc: "Whether clients need a certificate: NoClientCert, VerifyClientCertIfGiven or RequireAndVerifyClientCert. Empty: NoClientCert. A certificate grants no role.",
    }),
    caPath: setting.string({
      flag: "server.http-tls-ca-path",
      yaml: "server.http_tls_config.client_ca_file",
      default: "",
      doc: "PEM file with the certificate authorities that issue the certificates of clients.",
    }),
    minVersion: setting.string({
      flag: "server.tls-min-version",
      default: "",
      doc: "Oldest accepted version of TLS: VersionTLS12 or VersionTLS13. Empty: VersionTLS12. Calls between components always use TLS 1.3.",
    }),
    cipherSuites: setting.list({
      flag: "server.tls-cipher-suites",
      default: [],
      doc: "Cipher suites for TLS 1.2, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256. Empty: those with ECDHE and either AES-GCM or ChaCha20.",
    }),
    reloadPeriodMs: setting.durationMs({
      flag: "server.http-tls-reload-period",
      yaml: "server.http_tls_config.reload_period",
      default: "10s",
      min: "10ms",
      doc: "How often to reread the certificates, keys and certificate authorities of all ports, including those for mutual TLS.",
    }),
  },
  ({ certPath, keyPath, caPath, clientAuth, minVersion, cipherSuites }) => {
    const verifies = VERIFYING.includes(clientAuth);
    const problems: string[] = [];
    if ((certPath === "") !== (keyPath === ""))
      problems.push("-server.http-tls-cert-path and -server.http-tls-key-path must be given together");
    if (!verifies && clientAuth !== "" && clientAuth !== "NoClientCert") {
      problems.push(
        `-server.http-tls-client-auth must be NoClientCert, ${VERIFYING.join(" or ")}, because Hearth asks only for certificates that it verifies: received ${JSON.stringify(clientAuth)}`,
      );
    } else if (verifies !== (caPath !== "")) {
      problems.push(
        `-server.http-tls-ca-path and -server.http-tls-client-auth=${VERIFYING.join(" or ")} must be given together`,
      );
    }
    if (certPath === "") {
      if (verifies) problems.push("-server.http-tls-client-auth needs -server.http-tls-cert-path");
      return problems;
    }
    if (!MIN_VERSIONS.has(minVersion)) {
      problems.push(
        `-server.tls-min-version must be VersionTLS12 or VersionTLS13: received ${JSON.stringify(minVersion)}`,
      );
    }
    const unknown = cipherSuites.filter((name) => !TLS12_SUITES.has(name) && !TLS13_SUITES.includes(name));
    if (unknown.length > 0) {
      problems.push(
        `-server.tls-cipher-suites does not support ${unknown.join(", ")}; choose from ${[...TLS12_SUITES.keys()].join(", ")}`,
      );
    }
    return problems;
  },
);

/** Translates everything but the files into Node's options. */
export function handshakeOptions({
  clientAuth,
  minVersion,
  cipherSuites,
}: HttpTlsSettings): Omit<TlsOptions, "ca"> {
  const tls12Suites =
    cipherSuites.length === 0
      ? [...DEFAULT_SUITES.values()]
      : cipherSuites.flatMap((name) => TLS12_SUITES.get(name) ?? []);
  return {
    ALPNProtocols: ["h2", "http/1.1"],
    minVersion: minVersion === "VersionTLS13" || tls12Suites.length === 0 ? "TLSv1.3" : "TLSv1.2",
    ciphers: [...TLS13_SUITES, ...tls12Suites].join(":"),
    requestCert: VERIFYING.includes(clientAuth),
    rejectUnauthorized: clientAuth === "RequireAndVerifyClientCert",
  };
}
