import type { TlsOptions } from "node:tls";

import type { AuditLog } from "@hearth/auth";
import { FailedPreconditionError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import { gauge, type MetricRegistry } from "@hearth/telemetry";

import type { TlsSource } from "../connections/tls-acceptor.ts";
import { chainExpiryUnixMs, type Pems, readTlsFiles, type TlsPaths } from "./pem-files.ts";

export interface CertificateSettings extends TlsPaths {
  readonly use: CertificateUse;
  readonly handshake?: TlsOptions;
}

export interface CertificateDeps {
  readonly clock: Clock;
  readonly metrics: TlsMetrics;
  readonly audit: Pick<AuditLog, "recordReload">;
}

const FLAG_PREFIXES: Readonly<Record<CertificateUse, string>> = {
  http: "-server.http-tls",
  grpc: "-server.grpc-tls",
  raft: "-metastore.raft.tls",
};

/**
 * Holds the certificate of a port, and rereads it while the server runs. The files take effect
 * together or not at all, because a reload may see a new certificate next to the old key.
 */
export class CertificateFiles implements TlsSource {
  readonly #settings: CertificateSettings;
  readonly #deps: CertificateDeps;
  readonly #certFlag: string;
  #current: Omit<TlsOptions, keyof Pems> & Pems;
  /** The last problem, so that it is logged only once. */
  #problem: string | undefined;

  /** @throws {FailedPreconditionError} if a file is unusable. The message names the flag to fix. */
  static async open(settings: CertificateSettings, deps: CertificateDeps): Promise<CertificateFiles> {
    return new CertificateFiles(settings, await readTlsFiles(settings, FLAG_PREFIXES[settings.use]), deps);
  }

  private constructor(settings: CertificateSettings, pems: Pems, deps: CertificateDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#certFlag = `${FLAG_PREFIXES[settings.use]}-cert-path`;
    this.#current = { ...settings.handshake, ...pems };
    deps.metrics.noteInUse(settings.use, pems.cert);
    deps.metrics.noteReload(settings.use, true);
  }

  get current(): Omit<TlsOptions, keyof Pems> & Pems {
    return this.#current;
  }

  /** Reloads the files periodically until `stop` is aborted. Run this as a background task. */
  async reloadUntil(periodMs: number, stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await this.#deps.clock.sleep(periodMs, stop);
      await this.reload();
    }
  }

  /** Never fails. If the files are unusable, the last good ones stay in effect. */
  async reload(): Promise<void> {
    const { audit, metrics } = this.#deps;
    const { use } = this.#settings;
    try {
      const isChanged = this.#adopt(await readTlsFiles(this.#settings, FLAG_PREFIXES[use], this.#current));
      if (isChanged || this.#problem !== undefined) audit.recordReload(this.#certFlag);
      this.#problem = undefined;
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.#problem) audit.recordReload(this.#certFlag, message);
      this.#problem = message;
    }
    metrics.noteReload(use, this.#problem === undefined);
  }

  /** Returns whether anything has changed, and throws if a new certificate has expired. */
  #adopt(pems: Pems): boolean {
    if (pems === this.#current) return false;
    const expiryUnixMs = chainExpiryUnixMs(pems.cert);
    if (!pems.cert.equals(this.#current.cert) && expiryUnixMs <= this.#deps.clock.nowMs()) {
      throw new FailedPreconditionError(
        `${this.#certFlag} contains a certificate that expired at ${new Date(expiryUnixMs).toISOString()}`,
      );
    }
    this.#current = { ...this.#current, ...pems };
    this.#deps.metrics.noteInUse(this.#settings.use, pems.cert);
    return true;
  }
}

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
