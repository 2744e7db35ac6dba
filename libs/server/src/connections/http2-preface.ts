import type { Socket } from "node:net";

/**
 * First bytes of every HTTP/2 connection (RFC 9113, section 3.4). No HTTP/1.1 request starts with
 * them.
 */
const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1");

export type Protocol = "http1" | "http2";

/**
 * Detects the protocol from the first bytes of a connection. Returns undefined if more bytes are
 * needed.
 */
export function protocolOf(firstBytes: Buffer): Protocol | undefined {
  const length = Math.min(firstBytes.length, PREFACE.length);
  if (PREFACE.compare(firstBytes, 0, length, 0, length) !== 0) return "http1";
  return length === PREFACE.length ? "http2" : undefined;
}

/**
 * Reads from a new connection until its protocol is known, then puts the bytes back and calls
 * `onSettled` with the protocol. If the connection fails, closes, or stays silent for `timeoutMs`,
 * `onSettled` is called with undefined and the socket is destroyed.
 *
 * This function removes its error listener from the socket just before it calls `onSettled`, so the
 * callback must attach a new error listener synchronously.
 */
export function sniffProtocol(
  socket: Socket,
  timeoutMs: number,
  onSettled: (protocol: Protocol | undefined) => void,
): void {
  let seen: Buffer = Buffer.alloc(0);
  let pendingTimeout: NodeJS.Immediate | undefined;
  const settle = (protocol: Protocol | undefined): void => {
    clearImmediate(pendingTimeout);
    socket.off("readable", onReadable).off("timeout", onTimeout).setTimeout(0);
    for (const event of FAILURE_EVENTS) socket.off(event, fail);
    onSettled(protocol);
  };
  const fail = (): void => {
    settle(undefined);
    socket.destroy();
  };
  // After a pause of this process, Node runs timers before it reads sockets. The client may have
  // sent its request in time, so the event loop gets to read once more.
  const onTimeout = (): void => {
    pendingTimeout = setImmediate(fail);
  };
  const onReadable = (): void => {
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) return;
    seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
    const protocol = protocolOf(seen);
    if (protocol === undefined) return;
    // Put the bytes back, so that the HTTP/1 or HTTP/2 server reads them first.
    socket.unshift(seen);
    settle(protocol);
  };
  for (const event of FAILURE_EVENTS) socket.on(event, fail);
  socket.setTimeout(timeoutMs).once("timeout", onTimeout).on("readable", onReadable);
}

const FAILURE_EVENTS = ["error", "close", "end"] as const;
