import { createClient, type Transport } from "@connectrpc/connect";
import { BLOCK_FORMATS } from "@hearth/block/format-versions";
import type { VersionRange } from "@hearth/errors";
import { ProcessService } from "@hearth/proto/hearth/process/v1";

const TIMEOUT_MS = 2000;

interface Backend {
  readonly address: string;
  readonly transport: Transport;
}

/** Finds out which block format the query backends of a frontend can read. */
export class BackendFormats {
  readonly #backends: () => readonly Backend[];
  readonly #formats: VersionRange;
  /** The last response from each address. */
  #known = new Map<string, number>();

  constructor(backends: () => readonly Backend[], formats: VersionRange = BLOCK_FORMATS) {
    this.#formats = formats;
    this.#backends = backends;
  }

  /**
   * Asks all backends, and returns the newest format that this process and all of them can read. A
   * backend that does not respond counts with its last response, or with the oldest format if it
   * has given none.
   */
  async ask(signal: AbortSignal): Promise<number> {
    const asked = this.#backends().map(
      async (backend) => [backend.address, await this.#ask(backend, signal)] as const,
    );
    this.#known = new Map(await Promise.all(asked));
    return this.#known.size === 0
      ? this.#formats.oldest
      : Math.min(this.#formats.newest, ...this.#known.values());
  }

  async #ask({ address, transport }: Backend, signal: AbortSignal): Promise<number> {
    try {
      const client = createClient(ProcessService, transport);
      return (await client.getBlockFormat({}, { signal, timeoutMs: TIMEOUT_MS })).blockFormat;
    } catch {
      return this.#known.get(address) ?? this.#formats.oldest;
    }
  }
}
