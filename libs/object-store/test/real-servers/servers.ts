/** Starts real storage servers on the loopback address. They must be installed and on the PATH. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { retry, systemClock, systemRandom } from "@hearth/runtime";

import { openContainer } from "../../src/azure/azure-client.ts";
import { S3Connection } from "../../src/s3/s3-connection.ts";
import { settingsOf, signal } from "../open-store.ts";

export interface RealServer {
  readonly name: string;
  readonly install: string;
  /** A shell command that runs the server in the current directory. */
  readonly command: (port: number, sparePort: number) => string;
  readonly flags: (port: number, bucket: string) => string[];
  readonly createBucket: (flags: string[]) => Promise<unknown>;
  /** Sets of extra flags. The contract tests are repeated once for each set. */
  readonly variants?: readonly string[][];
}

export const BUCKET = "profiles";
const ACCOUNT = "hearth";
const SECRET = Buffer.alloc(32, "secret").toString("base64");

const S3: Pick<RealServer, "flags" | "createBucket"> = {
  flags: (port, bucket) => [
    "-storage.backend=s3",
    `-storage.s3.endpoint=http://127.0.0.1:${port}`,
    `-storage.s3.bucket-name=${bucket}`,
    `-storage.s3.access-key-id=${ACCOUNT}`,
    `-storage.s3.secret-access-key=${SECRET}`,
  ],
  async createBucket(flags) {
    await using connection = new S3Connection(settingsOf(flags), { clock: systemClock, ca: undefined });
    await connection.send({ method: "PUT", key: "" }, signal);
  },
};

export const SERVERS: readonly RealServer[] = [
  {
    ...S3,
    name: "versitygw",
    install: "go install github.com/versity/versitygw/cmd/versitygw@latest",
    command: (port) =>
      `versitygw --quiet --keep-alive --port 127.0.0.1:${port} --access ${ACCOUNT} --secret ${SECRET} posix "$PWD"`,
  },
  {
    ...S3,
    name: "radosgw",
    install: "apt-get install radosgw ceph-mon ceph-osd",
    command: (port, sparePort) =>
      `bash "${join(import.meta.dirname, "radosgw.sh")}" ${port} ${sparePort} ${ACCOUNT} ${SECRET}`,
    variants: [
      ["-storage.s3.signature-version=v2"],
      ["-storage.s3.sse.type=SSE-C", `-storage.s3.sse.customer-key=${SECRET}`],
    ],
  },
  {
    name: "azurite",
    install: "npm install --global azurite",
    command: (port) =>
      `AZURITE_ACCOUNTS=${ACCOUNT}:${SECRET} azurite-blob --silent --disableTelemetry --skipApiVersionCheck --blobPort ${port}`,
    flags: (port, bucket) => [
      "-storage.backend=azure",
      `-storage.azure.container-name=${bucket}`,
      `-storage.azure.connection-string=DefaultEndpointsProtocol=http;AccountName=${ACCOUNT};AccountKey=${SECRET};BlobEndpoint=http://127.0.0.1:${port}/${ACCOUNT}`,
    ],
    createBucket: async (flags) => (await openContainer(settingsOf(flags))).client.create(),
  },
  {
    name: "fake-gcs-server",
    install: "go install github.com/fsouza/fake-gcs-server@latest",
    command: (port) =>
      `fake-gcs-server -scheme http -host 127.0.0.1 -port ${port} -backend memory -log-level error`,
    flags: (port, bucket) => [
      "-storage.backend=gcs",
      `-storage.gcs.endpoint=http://127.0.0.1:${port}`,
      `-storage.gcs.bucket-name=${bucket}`,
    ],
    createBucket: (flags) =>
      fetch(`${settingsOf(flags).gcsEndpoint}/storage/v1/b`, {
        method: "POST",
        body: JSON.stringify({ name: BUCKET }),
      }),
  },
];

export interface RunningServer {
  readonly port: number;
  /** The server's working directory. */
  readonly dir: string;
  /** Sends a signal to all of its processes. */
  signal(name: NodeJS.Signals): void;
}

/** Starts a server with an empty bucket. It is stopped when `resources` is disposed. */
export async function startServer(
  server: RealServer,
  resources: AsyncDisposableStack,
): Promise<RunningServer> {
  const cwd = await mkdtemp(join(tmpdir(), "hearth-store-"));
  resources.defer(() => rm(cwd, { recursive: true, maxRetries: 3 }));
  const port = await freePort();
  const child = spawn(server.command(port, await freePort()), {
    cwd,
    shell: true,
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const isRunning = (): boolean => child.exitCode === null;
  const kill = (name: NodeJS.Signals): void => void (isRunning() && process.kill(-child.pid!, name));
  resources.defer(() => kill("SIGKILL"));
  let output = "";
  child.stderr.on("data", (text: Buffer) => (output += text.toString()));
  const policy = { attempts: 400, minBackoffMs: 100, maxBackoffMs: 1_000, isRetryable: isRunning };
  try {
    await retry(
      () => server.createBucket(server.flags(port, BUCKET)),
      policy,
      { clock: systemClock, random: systemRandom },
      signal,
    );
  } catch (error) {
    throw new Error(`${server.name} did not start; to install it: ${server.install}\n${output}`, {
      cause: error,
    });
  }
  return { port, dir: cwd, signal: kill };
}

async function freePort(): Promise<number> {
  await using listener = createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  return (listener.address() as AddressInfo).port;
}
