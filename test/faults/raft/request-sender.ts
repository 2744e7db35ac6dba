/**
 * Identifies which node opened a peer connection by inspecting the first bytes sent. These bytes
 * are an HTTP request whose body starts with the Raft message envelope. The envelope contains the
 * sender's node ID in plain text, followed by the receiver's ID.
 */

export type Sender =
  /** Not enough data has arrived to identify the sender. */
  | { readonly type: "unknown yet" }
  /**
   * Enough data has arrived to tell who sent the request. `name` is the sender's `host:port`, or
   * undefined if the request does not identify its sender.
   */
  | { readonly type: "known"; readonly name: string | undefined };

const HEAD_END = "\r\n\r\n";
/**
 * Matches the sender's ID (`host:port/incarnation`). The trailing `"` is the protobuf tag byte of
 * the next field, which is the receiver (field 4).
 */
const SENDER = /([\d.]+:\d{1,5})\/\d+"/u;
/**
 * Matches a node name (`host:port`) without an incarnation. A node that is joining the group has no
 * ID yet, so it sends only its name.
 */
const NAME = /[\d.]+:\d{1,5}/u;
/** An upper bound on the size of a message envelope. */
const MAX_ENVELOPE_BYTES = 600;

export function senderOf(bytes: Buffer): Sender {
  const headLength = bytes.indexOf(HEAD_END);
  if (headLength < 0) return { type: "unknown yet" };
  const head = bytes.toString("latin1", 0, headLength);
  const body = bytes.toString("latin1", headLength + HEAD_END.length);
  const announced = Number(/^content-length: *(\d+)/imu.exec(head)?.[1] ?? 0);
  const name = SENDER.exec(body.slice(0, MAX_ENVELOPE_BYTES))?.[1];
  if (name !== undefined) return { type: "known", name };
  if (body.length < Math.min(announced, MAX_ENVELOPE_BYTES)) return { type: "unknown yet" };
  return { type: "known", name: head.includes("/Join ") ? NAME.exec(body)?.[0] : undefined };
}
