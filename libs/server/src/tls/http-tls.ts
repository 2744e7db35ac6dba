import type { TlsOptions } from "node:tls";

import type { AuditLog } from "@hearth/auth";
import { FailedPreconditionError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";

import type { TlsSource } from "../connections/tls-acceptor.ts";
import { handshakeOptions, type HttpTlsSettings } from "./http-tls-settings.ts";
import type { TlsMetrics } from "./metrics.ts";
import { chainExpiryUnixMs, checkPems, readPem } from "./pem-files.ts";

export interface HttpTlsDeps {
  readonly clock: Clock;
  readonly metrics: TlsMetrics;
  readonly audit: Pick<AuditLog, "recordReload">;
}

interface Pems {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca?: Buffer;
}

const FLAG_PREFIX = "-server.http-tls";
const CERT_FLAG = `${FLAG_PREFIX}-cert-path`;

/**
 * Holds the certificate of the ports for clients and operators, and rereads it while the server
 * runs. The files take effect together or not at all, because they are rarely replaced at once.
 */
export class HttpTls implements TlsSource {
  readonly #settings: HttpTlsSettings;
  readonly #deps: HttpTlsDeps;
  #current: Omit<TlsOptions, keyof Pems> & Pems;
  /** The last problem, so that it is logged only once. */
  #problem: string | undefined;

  /**
   * @returns undefined if TLS is off.
   * @throws {FailedPreconditionError} if a file is unusable. The message names the flag to fix.
   */
  static async open(settings: HttpTlsSettings, deps: HttpTlsDeps): Promise<HttpTls | undefined> {
    if (settings.certPath === "") return undefined;
    const pems = await readPems(settings);
    checkPems(pems, FLAG_PREFIX);
    return new HttpTls(settings, pems, deps);
  }

  private constructor(settings: HttpTlsSettings, pems: Pems, deps: HttpTlsDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#current = { ...handshakeOptions(settings), ...pems };
    deps.metrics.noteInUse("http", pems.cert);
    deps.metrics.noteReload("http", true);
  }

  get current(): TlsOptions {
    return this.#current;
  }

  /** Reloads the files periodically until `stop` is aborted. Run this as a background task. */
  async reloadUntil(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await this.#deps.clock.sleep(this.#settings.reloadPeriodMs, stop);
      await this.reload();
    }
  }

  /** Never fails. If the files are unusable, the last good ones stay in effect. */
  async reload(): Promise<void> {
    const { audit, metrics } = this.#deps;
    try {
      const isChanged = this.#adopt(await readPems(this.#settings));
      if (isChanged || this.#problem !== undefined) audit.recordReload(CERT_FLAG);
      this.#problem = undefined;
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.#problem) audit.recordReload(CERT_FLAG, message);
      this.#problem = message;
    }
    metrics.noteReload("http", this.#problem === undefined);
  }

  /** Returns whether anything has changed, and throws if the files are unusable. */
  #adopt(pems: Pems): boolean {
    const isSame = (file: keyof Pems): boolean => String(pems[file]) === String(this.#current[file]);
    if (isSame("cert") && isSame("key") && isSame("ca")) return false;
    checkPems(pems, FLAG_PREFIX);
    const expiryUnixMs = chainExpiryUnixMs(pems.cert);
    if (!isSame("cert") && expiryUnixMs <= this.#deps.clock.nowMs()) {
      throw new FailedPreconditionError(
        `${CERT_FLAG} contains a certificate that expired at ${new Date(expiryUnixMs).toISOString()}`,
      );
    }
    this.#current = { ...this.#current, ...pems };
    this.#deps.metrics.noteInUse("http", pems.cert);
    return true;
  }
}

async function readPems({ certPath, keyPath, caPath }: HttpTlsSettings): Promise<Pems> {
  return {
    cert: await readPem(CERT_FLAG, certPath, "CERTIFICATE"),
    key: await readPem(`${FLAG_PREFIX}-key-path`, keyPath, "PRIVATE KEY"),
    ...(caPath !== "" && { ca: await readPem(`${FLAG_PREFIX}-ca-path`, caPath, "CERTIFICATE") }),
  };
}
