/*
 * A certificate authority often issues certificates for a whole company, so its signature does not
 * show that a caller is one of our processes. The caller's certificate must also have an allowed
 * name.
 */
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

import { defineSettings, setting } from "@hearth/config";
import { shorten } from "@hearth/errors";
import type { ClientTls } from "@hearth/rpc";
import { type Clock, TokenBucket } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import type { TlsSource } from "../connections/tls-acceptor.ts";
import type { Pems } from "./pem-files.ts";

/** The certificates with which a process both calls its peers and checks their calls. */
export type MutualTls = ClientTls & Pick<TlsSource, "admits">;

export interface PeerNames {
  /** A caller needs one of these names. If there are none, the shared secret must identify it. */
  readonly allowedNames: readonly string[];
  /** The flag that sets `allowedNames`. */
  readonly flag: string;
  readonly serverName?: string | undefined;
}

/** Rejected callers retry many times per second, so the log gets only a sample. */
const LOG_RATE = { ratePerSecond: 0.1, burst: 3 };
/** A certificate for `*.example.com` may belong to anybody in that domain, so it doesn't match. */
const STRICT_HOST_MATCH = { subject: "never", wildcards: false, singleLabelSubdomains: true } as const;

/** Returns a view of `files` that follows their reloads, and that checks the names of callers. */
export function mutualTls(
  files: { readonly current: Pems },
  { allowedNames, flag, serverName }: PeerNames,
  { clock, logger }: { readonly clock: Pick<Clock, "monotonicMs">; readonly logger: Logger },
): MutualTls {
  const logBudget = new TokenBucket(LOG_RATE, clock);
  return {
    get ca() {
      return files.current.ca;
    },
    get cert() {
      return files.current.cert;
    },
    get key() {
      return files.current.key;
    },
    serverName,
    admits(socket) {
      if (allowedNames.length === 0) return true;
      const certificate = socket.getPeerX509Certificate();
      if (certificate && allowedNames.some((name) => hasName(certificate, name))) return true;
      if (logBudget.tryTake())
        logger.warn(`rejected a caller whose certificate has none of the names in ${flag}`, {
          address: socket.remoteAddress,
          names: shorten(certificate?.subjectAltName ?? ""),
        });
      return false;
    },
  };
}

/** Returns the TLS options of a port that requires a certificate from each caller. */
export function serverTls(tls: MutualTls): TlsSource {
  let built: ReturnType<typeof serverOptions> | undefined;
  let builtFrom: Uint8Array | undefined;
  return {
    get current() {
      // A reload that finds any change replaces `ca`, `cert` and `key`, so we compare only one.
      if (builtFrom !== tls.cert) built = undefined;
      builtFrom = tls.cert;
      return (built ??= serverOptions(tls));
    },
    admits: tls.admits,
  };
}

/**
 * The settings for mutual TLS between Hearth processes. Each process uses a single certificate,
 * whether it is acting as a client or as a server.
 */
export const internalTlsSettings = defineSettings(
  "Mutual TLS between components",
  {
    caPath: setting.string({
      flag: "server.grpc-tls-ca-path",
      yaml: "server.grpc_tls_config.client_ca_file",
      default: "",
      category: "basic",
      doc: "PEM file with the certificate authorities of the cluster. Together with the next two settings, it enables mutual TLS on -server.grpc-listen-port and for calls to other components.",
    }),
    certPath: setting.string({
      flag: "server.grpc-tls-cert-path",
      yaml: "server.grpc_tls_config.cert_file",
      default: "",
      category: "basic",
      doc: "PEM file with the certificate of this process, valid for both clients and servers.",
    }),
    keyPath: setting.string({
      flag: "server.grpc-tls-key-path",
      yaml: "server.grpc_tls_config.key_file",
      default: "",
      category: "basic",
      doc: "PEM file with the unencrypted private key of the certificate.",
    }),
    serverName: setting.string({
      flag: "server.grpc-tls-server-name",
      yaml: "server.grpc_tls_config.server_name",
      default: "",
      doc: "Name that the certificates of other components must contain. Empty: the host name in their address or SRV record.",
    }),
    allowedNames: setting.list({
      flag: "server.grpc-tls-allowed-names",
      yaml: "server.grpc_tls_config.allowed_names",
      default: [],
      doc: "DNS names or IP addresses, one of which a caller's certificate must have. In *.example.com, the star stands for one label. Empty: -server.grpc-tls-server-name. Without both, mutual TLS needs -auth.secret-file.",
    }),
  },
  ({ caPath, certPath, keyPath }) =>
    new Set([caPath === "", certPath === "", keyPath === ""]).size === 1
      ? []
      : [
          "-server.grpc-tls-ca-path, -server.grpc-tls-cert-path and -server.grpc-tls-key-path must be given together",
        ],
);

function serverOptions({ ca, cert, key }: ClientTls): TlsSource["current"] {
  return {
    ca: Buffer.from(ca),
    cert: Buffer.from(cert),
    key: Buffer.from(key),
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: "TLSv1.3",
    // We need HTTP/2 for streams and HTTP/1.1 for all other calls.
    ALPNProtocols: ["h2", "http/1.1"],
  };
}

function hasName(certificate: X509Certificate, name: string): boolean {
  if (isIP(name) !== 0) return certificate.checkIP(name) !== undefined;
  // For OpenSSL, a leading dot stands for any subdomain.
  return certificate.checkHost(name.startsWith("*.") ? name.slice(1) : name, STRICT_HOST_MATCH) !== undefined;
}
