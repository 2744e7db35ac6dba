import type { Socket } from "node:net";
import { createServer, type Server, type TlsOptions, type TLSSocket } from "node:tls";

import { deadline, systemClock } from "@hearth/runtime";

import { protocolOf } from "./http2-preface.ts";

/** Supplies the options for new connections. A reload replaces `current` with a new object. */
export interface TlsSource {
  readonly current: TlsOptions;
  /** Decides whether a client that has passed the handshake may stay. By default, all may. */
  readonly admits?: ((socket: TLSSocket) => boolean) | undefined;
}

/** Every TLS connection starts with a record of this type (RFC 8446, section 5.1). */
const HANDSHAKE_RECORD = 22;

const PLAINTEXT_ADVICE = "this port expects TLS; use https:// instead of http://\n";
const PLAINTEXT_RESPONSE = [
  "HTTP/1.1 400 Bad Request",
  "content-type: text/plain; charset=utf-8",
  `content-length: ${PLAINTEXT_ADVICE.length}`,
  "connection: close",
  "",
  PLAINTEXT_ADVICE,
].join("\r\n");

/**
 * Performs the TLS handshake on connections that another server has accepted. That server thus sees
 * every connection from its first moment, and can apply its limits to unfinished handshakes.
 */
export class TlsAcceptor {
  readonly #source: TlsSource;
  readonly #timeoutMs: number;
  /** It never listens. We use a server because it is Node's only way to verify a client. */
  readonly #server: Server;
  /** The callbacks of unfinished handshakes, by the addresses of their connections. */
  readonly #pending = new Map<string, (socket: TLSSocket) => void>();
  #options: TlsOptions;

  constructor(source: TlsSource, timeoutMs: number, onFailure: (error: Error) => void) {
    this.#source = source;
    this.#timeoutMs = timeoutMs;
    this.#options = source.current;
    this.#server = createServer(this.#options, (socket) => this.#onSecure(socket));
    this.#server.on("tlsClientError", (error, socket) => {
      socket.destroy();
      onFailure(error);
    });
  }

  /** Calls `onSecure` with the decrypted connection, or else closes `socket` within the timeout. */
  accept(socket: Socket, onSecure: (socket: TLSSocket) => void): void {
    const key = addressesOf(socket);
    // An inactivity timeout is not enough, because a client could send an occasional byte.
    const limit = deadline(this.#timeoutMs, systemClock);
    const close = (): void => void socket.destroy();
    const succeed = (secure: TLSSocket): void => {
      forget();
      onSecure(secure);
    };
    const forget = (): void => {
      limit.signal.removeEventListener("abort", close);
      limit[Symbol.dispose]();
      if (this.#pending.get(key) === succeed) this.#pending.delete(key);
    };
    limit.signal.addEventListener("abort", close);
    this.#pending.set(key, succeed);
    socket.allowHalfOpen = false;
    socket.on("error", close).once("close", forget);
    socket.once("readable", () => this.#onFirstBytes(socket));
  }

  #onFirstBytes(socket: Socket): void {
    const bytes = socket.read() as Buffer | null;
    // An HTTP/2 client cannot read our advice, and Connect's client for Node would crash on it.
    if (bytes === null || socket.destroyed || protocolOf(bytes) === "http2") socket.destroy();
    // Keep reading, because a client that is still sending would lose the response otherwise.
    else if (bytes[0] !== HANDSHAKE_RECORD) socket.end(PLAINTEXT_RESPONSE).on("data", () => undefined);
    else {
      if (this.#options !== this.#source.current) {
        this.#options = this.#source.current;
        this.#server.setSecureContext(this.#options);
      }
      socket.unshift(bytes);
      this.#server.emit("connection", socket);
    }
  }

  #onSecure(socket: TLSSocket): void {
    const succeed = this.#pending.get(addressesOf(socket));
    // If certificates are optional, Node also lets a client with an invalid one through.
    const hasInvalidCertificate = !socket.authorized && socket.getPeerX509Certificate() !== undefined;
    if (succeed === undefined || hasInvalidCertificate || this.#source.admits?.(socket) === false) {
      socket.destroy();
      return;
    }
    socket.disableRenegotiation();
    succeed(socket);
  }
}

/** Identifies a connection, since Node does not say which socket a decrypted one was made from. */
function addressesOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
