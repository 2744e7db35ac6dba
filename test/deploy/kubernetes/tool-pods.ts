import { spawn } from "node:child_process";
import { once } from "node:events";

import { haproxyConfig } from "../../faults/cluster/haproxy-config.ts";
import type { PublicService } from "../../faults/cluster/routes.ts";
import type { Namespace } from "./namespace.ts";

/** The directory in which the S3 server stores the bucket, with one file per object. */
export const BUCKET_DIR = "/tmp/buckets/profiles";
export const PROXY_PORT = 8080;
export const S3_SECRET_KEY = "only-for-this-test";
const S3_PORT = 7070;

export interface Proxy extends Disposable {
  /** The local URL that is port-forwarded to the pod. */
  readonly url: string;
}

interface Tool {
  readonly name: string;
  readonly image: string;
  readonly port: number;
  readonly script: string;
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Starts an S3 server in a pod named `s3`, and stores its credentials in a Secret of the same name.
 */
export async function startS3Server(namespace: Namespace, image: string): Promise<void> {
  const env = { ROOT_ACCESS_KEY: "hearth", ROOT_SECRET_KEY: S3_SECRET_KEY };
  const stringData = { AWS_ACCESS_KEY_ID: env.ROOT_ACCESS_KEY, AWS_SECRET_ACCESS_KEY: env.ROOT_SECRET_KEY };
  await namespace.add({ apiVersion: "v1", kind: "Secret", metadata: { name: "s3" }, stringData });
  const script = `mkdir -p ${BUCKET_DIR} && exec versitygw --quiet --keep-alive posix /tmp/buckets`;
  await startTool(namespace, { name: "s3", image, port: S3_PORT, script, env });
}

/**
 * Starts haproxy in a pod named `proxy`, and forwards a local port to it. The Kubernetes Services
 * that it routes to must already exist.
 */
export async function startProxy(
  namespace: Namespace,
  image: string,
  serviceOf: (component: PublicService) => string,
): Promise<Proxy> {
  const servers = {
    distributor: [`${serviceOf("distributor")}:4040`],
    "query-frontend": [`${serviceOf("query-frontend")}:4040`],
  };
  const env = { CONFIG: haproxyConfig({ bind: `:${PROXY_PORT}`, servers }) };
  const script = 'echo "$CONFIG" >/tmp/haproxy.cfg && exec haproxy -f /tmp/haproxy.cfg';
  await startTool(namespace, { name: "proxy", image, port: PROXY_PORT, script, env });
  return forwardPort(namespace, "proxy", PROXY_PORT);
}

/** Forwards a free local port to the port of a pod. */
export async function forwardPort(namespace: Namespace, pod: string, port: number): Promise<Proxy> {
  const args = ["--namespace", namespace.name, "port-forward", pod, `:${port}`];
  const forwarder = spawn("kubectl", args, { stdio: ["ignore", "pipe", "inherit"] });
  const [output] = await Promise.race([once(forwarder.stdout, "data"), once(forwarder, "exit")]);
  const address = /127\.0\.0\.1:\d+/u.exec(String(output))?.[0];
  if (address === undefined) throw new Error(`kubectl port-forward failed: ${output}`);
  return { url: `http://${address}`, [Symbol.dispose]: () => forwarder.kill() };
}

async function startTool(namespace: Namespace, { name, image, port, script, env }: Tool): Promise<void> {
  const metadata = { name, labels: { tool: name } };
  const container = {
    name,
    image,
    command: ["sh", "-c", script],
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    resources: { requests: { cpu: "50m" } },
    startupProbe: { tcpSocket: { port }, periodSeconds: 1, failureThreshold: 120 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }],
  };
  const spec = {
    containers: [container],
    volumes: [{ name: "tmp", emptyDir: {} }],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    terminationGracePeriodSeconds: 1,
  };
  await namespace.add(
    { apiVersion: "v1", kind: "Pod", metadata, spec },
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: metadata.labels, ports: [{ port }] } },
  );
  await namespace.kubectl("wait", `pod/${name}`, "--for=condition=Ready", "--timeout=3m");
}
