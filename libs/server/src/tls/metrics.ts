import { gauge, type MetricRegistry } from "@hearth/telemetry";

import { chainExpiryUnixMs } from "./pem-files.ts";

/** The ports for clients and operators, the port for calls between components, and Raft's port. */
export type CertificateUse = "http" | "grpc" | "raft";

export class TlsMetrics {
  readonly #metrics;

  constructor(registry: MetricRegistry) {
    this.#metrics = registry.define({
      expiry: gauge(
        "tls_certificate_expiry_timestamp_seconds",
        "When the certificate in use, or an intermediate one in its file, expires.",
        ["certificate"],
      ),
      isGood: gauge(
        "tls_last_reload_successful",
        "1 if the certificate's files were valid when they were last read, otherwise 0.",
        ["certificate"],
      ),
    });
  }

  noteInUse(certificate: CertificateUse, chain: Uint8Array): void {
    this.#metrics.expiry.set({ certificate }, chainExpiryUnixMs(chain) / 1000);
  }

  noteReload(certificate: CertificateUse, isGood: boolean): void {
    this.#metrics.isGood.set({ certificate }, Number(isGood));
  }
}
