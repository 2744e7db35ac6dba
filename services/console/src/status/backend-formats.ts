import { createClient, type Transport } from "@connectrpc/connect";
import { NEWEST_FORMAT_VERSION, SAFE_FORMAT_VERSION } from "@hearth/block/format-versions";
import { Code, DomainError } from "@hearth/errors";
import { ProcessService } from "@hearth/proto/hearth/process/v1";

const TIMEOUT_MS = 2000;

export interface Member {
  readonly address: string;
  readonly transport: Transport;
}

/** Finds out which block format the query backends of a frontend can read. */
export class BackendFormats {
  readonly #backends: () => readonly Member[];
  /** The last answer from each address. */
  #known = new Map<string, number>();

  constructor(backends: () => readonly Member[]) {
    this.#backends = backends;
  }

  /**
   * Asks all backends, and returns the newest format that this process and all of them can read. A
   * backend that does not respond counts with its last answer, or as old if it has given none.
   */
  async ask(signal: AbortSignal): Promise<number> {
    const asked = this.#backends().map(
      async (backend) => [backend.address, await this.#ask(backend, signal)] as const,
    );
    this.#known = new Map(await Promise.all(asked));
    return this.#known.size === 0
      ? SAFE_FORMAT_VERSION
      : Math.min(NEWEST_FORMAT_VERSION, ...this.#known.values());
  }

  async #ask({ address, transport }: Member, signal: AbortSignal): Promise<number> {
    try {
      const client = createClient(ProcessService, transport);
      return (await client.getBlockFormat({}, { signal, timeoutMs: TIMEOUT_MS })).blockFormat;
    } catch (error) {
      const isOld = error instanceof DomainError && error.code === Code.Unimplemented;
      return isOld ? SAFE_FORMAT_VERSION : (this.#known.get(address) ?? SAFE_FORMAT_VERSION);
    }
  }
}
