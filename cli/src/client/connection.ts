/** The flags and variables that say which server to call, and as whom. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";

import { fileProblem } from "@hearth/config/files";
import { describeEstimate, leastPrecise } from "@hearth/reports/text/estimates";
import { describeCall, describePlan, describeProgress } from "@hearth/reports/text/explanations";
import { systemClock, systemRandom, type Clock } from "@hearth/runtime";
import { textOfFile } from "@hearth/runtime/text-encoding";
import { Option } from "commander";

import { UsageError } from "../command.ts";
import type { Context } from "../define-command.ts";
import { ServerApi, type Fetch, type ServerAddress } from "./server-api.ts";
import { DEFAULT_URL, serverVariables } from "./server-variables.ts";

export interface ServerFlags {
  readonly url?: string | undefined;
  readonly tenant?: string;
  readonly tenantId?: string;
  readonly token?: string;
  readonly tokenFile?: string;
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly exact?: boolean | undefined;
  readonly explain?: boolean;
}

const POLL_MS = 1000;

/** @param role - the role that the command needs. */
export function serverOptions(role: string): Option[] {
  return [
    new Option("--url <url>", `the server (default: HEARTH_URL, or ${DEFAULT_URL})`),
    new Option("--tenant <id>", "the tenant (default: HEARTH_TENANT, or the token's)"),
    new Option("--tenant-id <id>").hideHelp(),
    new Option(
      "--token <token>",
      `a token with the role ${role} (default: HEARTH_TOKEN, which other users cannot see)`,
    ),
    new Option("--token-file <file>", "a file with the token").conflicts("token"),
    new Option("--ca-file <file>", "the certificate authority of an https server"),
    new Option("--cert-file <file>", "a client certificate"),
    new Option("--key-file <file>", "its private key"),
  ].map((option) => option.helpGroup("Server:"));
}

/** The flags of a command that queries profiles. They include {@link serverOptions}. */
export function queryOptions(): Option[] {
  return [
    new Option("--exact", "never accept an estimate, even if reading all samples takes minutes"),
    new Option("--explain", "say which data the server read, why, and how long that took"),
    ...serverOptions("read"),
  ];
}

/** Everything that calls need. The connection is opened by the first call. */
export interface Connection {
  readonly address: ServerAddress;
  readonly fetch: Fetch;
}

/**
 * @param ownCertPath - the certificate of the server on this machine, if that is the one to call.
 *   We then trust exactly that certificate, because it is rarely issued for `localhost`.
 * @throws {UsageError} if the flags are invalid.
 */
export function openConnection(flags: ServerFlags, context: Context, ownCertPath?: string): Connection {
  const { host, resources } = context;
  const variables = serverVariables(flags.url, host.env);
  const { url, skippedTokenVariable } = variables;
  const parsed = URL.parse(url);
  if (!parsed || !/^https?:$/u.test(parsed.protocol))
    throw new UsageError(`the server's URL must start with http:// or https://: ${url}`);
  if (parsed.password !== "" || parsed.username !== "")
    throw new UsageError("the server's URL must not have credentials; set HEARTH_TOKEN instead");
  const tenant = flags.tenant ?? flags.tenantId ?? variables.tenant;
  const address = { url, tenant, token: readToken(flags, variables.token, context), skippedTokenVariable };
  const tls = tlsOptions(flags, context, ownCertPath);
  // Loading the HTTP client takes as long as analyzing a small file, which needs none.
  let opening: Promise<Fetch> | undefined;
  const open = async (): Promise<Fetch> => (await import("./open-agent.ts")).openAgent(tls, resources);
  return { address, fetch: async (target, request) => await (await (opening ??= open()))(target, request) };
}

/** Returns a client for a command. Its warnings and notes are printed when the command ends. */
export function connect(flags: ServerFlags, role: string, context: Context): ServerApi {
  const { host, resources, terminal } = context;
  const connection = openConnection(flags, context);
  const fetch = host.stderr.isTTY
    ? withProgress(connection, systemClock, (text) => terminal.progress(text))
    : connection.fetch;
  const api = new ServerApi(connection.address, role, fetch);
  api.isExact = flags.exact ?? false;
  if (flags.explain) api.explanations = [];
  terminal.moreJson = () => ({ estimate: leastPrecise(api.estimates), explanations: api.explanations });
  return resources.adopt(api, () => printNotes(api, context));
}

/** Returns a `fetch` that shows the progress of each exact query until its response arrives. */
export function withProgress(
  { address, fetch }: { readonly address: ServerAddress; readonly fetch: Fetch },
  clock: Clock,
  show: (text: string) => void,
): Fetch {
  const api = new ServerApi(address, "read", fetch);
  const startMs = clock.monotonicMs();
  const follow = async (id: string, signal: AbortSignal): Promise<never> => {
    for (;;) {
      await clock.sleep(POLL_MS, signal);
      const progress = await api
        .get(`api/v1/query-progress?id=${id}`, signal)
        .then((body) => JSON.parse(new TextDecoder().decode(body)) as object)
        // The query itself reports any problem with the server.
        .catch(() => ({}));
      signal.throwIfAborted();
      show(`${describeProgress(progress)} (${Math.floor((clock.monotonicMs() - startMs) / 1000)} s)`);
    }
  };
  return (target, request) => {
    // Only queries that forbid estimates, with this header, take long enough to show progress.
    if (!request.headers["x-hearth-exact"]) return fetch(target, request);
    const id = systemRandom.fill(new Uint8Array(12)).join("-");
    const done = new AbortController();
    const response = fetch(target, { ...request, headers: { ...request.headers, "x-hearth-query-id": id } });
    return Promise.race([response, follow(id, done.signal)]).finally(() => done.abort());
  };
}

function printNotes(
  { explanations = [], estimates, filterNotes, warnings }: ServerApi,
  { terminal }: Context,
): void {
  for (const call of explanations) {
    terminal.note(describeCall(call));
    for (const line of (call.plans ?? []).flatMap(describePlan)) terminal.note(`  ${line}`);
  }
  const estimate = leastPrecise(estimates);
  if (estimate) terminal.note(`${describeEstimate(estimate)} For exact numbers, add --exact.`);
  for (const warning of [...filterNotes, ...warnings]) terminal.warn(warning);
}

type TlsOptions = Pick<
  ConnectionOptions,
  "ca" | "cert" | "key" | "allowPartialTrustChain" | "checkServerIdentity"
>;

/** Returns the token, or an empty string if none is given. */
function readToken({ token, tokenFile }: ServerFlags, variable: string, { pathOf }: Context): string {
  const text = tokenFile === undefined ? (token ?? variable) : read("--token-file", pathOf(tokenFile));
  // The error for an invalid header would show the token.
  if (/[^!-~]/u.test(text.trim())) throw new UsageError("the token must be a single word");
  return text.trim();
}

function tlsOptions(
  { caFile, certFile, keyFile }: ServerFlags,
  { pathOf }: Context,
  ownCertPath?: string,
): TlsOptions {
  if ((certFile === undefined) !== (keyFile === undefined))
    throw new UsageError("--cert-file and --key-file must be given together");
  return {
    ...(caFile === undefined
      ? ownCertPath && trustingOnly(ownCertPath)
      : { ca: read("--ca-file", pathOf(caFile)) }),
    ...(certFile !== undefined && { cert: read("--cert-file", pathOf(certFile)) }),
    ...(keyFile !== undefined && { key: read("--key-file", pathOf(keyFile)) }),
  };
}

function trustingOnly(certPath: string): TlsOptions {
  const ca = read("the server's -server.http-tls-cert-path", certPath);
  return {
    ca,
    allowPartialTrustChain: true,
    checkServerIdentity: (_, { raw }) =>
      raw.equals(new X509Certificate(ca).raw) ? undefined : new Error(`the server does not use ${certPath}`),
  };
}

function read(flag: string, path: string): string {
  try {
    return textOfFile(readFileSync(path));
  } catch (error) {
    throw new UsageError(fileProblem(flag, path, error));
  }
}
