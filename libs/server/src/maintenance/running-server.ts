import { createClient } from "@connectrpc/connect";
import { MaintenanceService, type DescribeServerResponse } from "@hearth/proto/hearth/maintenance/v1";
import { undiciTransport, type ClosableTransport } from "@hearth/rpc";

/** A server that runs on this machine, as the same user. */
export interface RunningServer extends DescribeServerResponse {
  /** Connects to the server, which passes calls on to its metastore. */
  readonly connect: () => ClosableTransport;
}

const DESCRIBE_TIMEOUT_MS = 5_000;
const CONNECTION = {
  origin: "http://localhost",
  maxConnections: 4,
  connectTimeoutMs: DESCRIBE_TIMEOUT_MS,
  defaultTimeoutMs: 60_000,
  readMaxBytes: 100 * 2 ** 20,
};

/** Returns the server behind a socket, or undefined if it hangs or is just stopping. */
export async function serverBehind(socketPath: string): Promise<RunningServer | undefined> {
  const connect = (): ClosableTransport => undiciTransport({ ...CONNECTION, socketPath });
  await using transport = connect();
  const client = createClient(MaintenanceService, transport);
  return await client.describeServer({}, { timeoutMs: DESCRIBE_TIMEOUT_MS }).then(
    (description) => ({ ...description, connect }),
    () => undefined,
  );
}
