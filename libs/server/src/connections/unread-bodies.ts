import { constants, type ServerHttp2Stream } from "node:http2";

import { ResourcePool } from "@hearth/runtime";

/**
 * The memory that a waiting chunk takes besides its bytes. A client can send chunks of one byte.
 */
const CHUNK_BYTES = 512;

/**
 * Limits the request data that HTTP/2 streams have received but nobody has read. Flow control alone
 * lets each stream hold megabytes, and any client can keep them there by not accepting its
 * response. At the limit, we reject the streams that have waited longest, since a handler that
 * needs its body reads it at once.
 */
export class UnreadBodies {
  readonly #used: ResourcePool<ServerHttp2Stream>;

  constructor(maxBytes: number) {
    this.#used = new ResourcePool({ capacity: maxBytes });
  }

  /** Node reports data only when it is read, so we watch it being pushed into the stream. */
  track(stream: ServerHttp2Stream): void {
    const push = stream.push.bind(stream);
    let lastBuffer: ArrayBufferLike | undefined;
    stream.push = (chunk: Buffer | null) => {
      if (stream.readableLength === 0) {
        this.#used.set(stream, 0);
        lastBuffer = undefined;
      }
      const wantsMore = push(chunk);
      if (chunk === null || stream.readableLength === 0) return wantsMore;
      // A chunk is a view of one read from the socket, and keeps all of that in memory.
      const sizeBytes = CHUNK_BYTES + (chunk.buffer === lastBuffer ? 0 : chunk.buffer.byteLength);
      lastBuffer = chunk.buffer;
      this.#charge(stream, sizeBytes);
      return wantsMore;
    };
    for (const event of ["end", "close"]) stream.once(event, () => this.#used.set(stream, 0));
  }

  #charge(stream: ServerHttp2Stream, sizeBytes: number): void {
    this.#used.add(stream, sizeBytes);
    while (this.#used.isOverCapacity) {
      const oldest = this.#used.oldest()!;
      this.#used.set(oldest, 0);
      if (oldest.readableLength === 0) continue;
      // This code tells the client that it is safe to send the request again.
      oldest.on("error", () => undefined).close(constants.NGHTTP2_REFUSED_STREAM);
      oldest.destroy();
    }
  }
}
