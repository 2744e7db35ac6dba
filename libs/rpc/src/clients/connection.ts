import type { Transport } from "@connectrpc/connect";
import type { ClosableTransport } from "../undici-transport.ts";

import type { Address } from "./target.ts";

type MemberTransport = ClosableTransport & { readonly isHealthy?: boolean };

/** A connection to one instance of a service. */
export class Connection implements Transport, AsyncDisposable {
  readonly address: Address;
  readonly #transport: MemberTransport;

  constructor(address: Address, transport: MemberTransport) {
    this.address = address;
    this.#transport = transport;
  }

  /**
   * Whether the remote process is passing its health checks. This is always true if the transport
   * does not run health checks.
   */
  get isHealthy(): boolean {
    return this.#transport.isHealthy ?? true;
  }

  readonly unary: Transport["unary"] = (...call) => this.#transport.unary(...call);

  readonly stream: Transport["stream"] = (...call) => this.#transport.stream(...call);

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transport[Symbol.asyncDispose]();
  }
}
