import { ApiError, request } from "./http.ts";

/** Each message is preceded by a header: one byte of flags and a 32-bit length. */
const HEADER_BYTES = 5;
const END_OF_STREAM = 2;

/** Calls a server-streaming method with an empty request, using Connect's JSON encoding. */
export async function* callStream<Message>(path: string, signal: AbortSignal): AsyncGenerator<Message> {
  const headers = { "Content-Type": "application/connect+json" };
  const response = await request(path, { method: "POST", headers, body: "\0\0\0\0\u0002{}", signal });
  const reader = response.body!.getReader();
  let buffered = new Uint8Array(0);
  const read = async (length: number): Promise<Uint8Array<ArrayBuffer>> => {
    while (buffered.length < length) {
      const { value } = await reader.read();
      if (!value) throw new ApiError("The connection was lost.", { code: "unavailable" });
      buffered = Uint8Array.from([...buffered, ...value]);
    }
    const bytes = buffered.slice(0, length);
    buffered = buffered.subarray(length);
    return bytes;
  };
  for (;;) {
    const header = new DataView((await read(HEADER_BYTES)).buffer);
    const message = JSON.parse(new TextDecoder().decode(await read(header.getUint32(1))));
    if (header.getUint8(0) !== END_OF_STREAM) yield message;
    else if (message.error) throw new ApiError(message.error.message, message.error);
    else return;
  }
}
