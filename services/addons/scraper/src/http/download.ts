import { shorten } from "@hearth/errors";
import { deadline, throwIfAborted, type Clock } from "@hearth/runtime";

import { messageOf, ScrapeError, tooLarge, type Problem } from "../problem.ts";
import { readBody, type Get, type Response } from "./http-get.ts";

export interface DownloadLimits {
  /** The time limit for everything, from the DNS lookup to the last byte. */
  readonly timeoutMs: number;
  readonly maxBytes: number;
  /** The target's job and namespace. The main thread parses their responses round-robin. */
  readonly fairnessKey: string;
  /** Is told how much memory the download takes so far. */
  readonly reserve: (sizeBytes: number) => void;
}

export interface Download {
  /** The body as it was sent. Decompressing it is left to a worker thread. */
  readonly body: Uint8Array<ArrayBuffer>;
  /** The header `Content-Encoding`, or an empty string. */
  readonly encoding: string;
}

const MAX_ERROR_BYTES = 1024;
const TLS_ERROR = /CERT|TLS|SSL|EPROTO|SIGNATURE/u;

/**
 * Downloads a profile from a program that we do not trust.
 *
 * @throws {ScrapeError} with a remedy, or the abort reason of `signal`.
 */
export async function download(
  url: URL,
  { timeoutMs, maxBytes, fairnessKey, reserve }: DownloadLimits,
  { get, clock }: { readonly get: Get; readonly clock: Clock },
  signal: AbortSignal,
): Promise<Download> {
  using limit = deadline(timeoutMs, clock, signal);
  let [bodyBytes, isFinished] = [0, false];
  // Bytes that have been received but wait for the HTTP parser take memory too.
  const onWaiting = (sizeBytes: number): void => void (isFinished || reserve(bodyBytes + sizeBytes));
  try {
    const response = await get(url, limit.signal, { fairnessKey, onWaiting });
    if (response.status !== 200) throw new ScrapeError(await statusProblem(response));
    const body = await readBody(response, maxBytes, (sizeBytes) => reserve((bodyBytes = sizeBytes)));
    // A body that ends with its connection looks complete after we have cut it off.
    throwIfAborted(limit.signal);
    if (body === undefined) throw new ScrapeError(tooLarge(maxBytes));
    return { body, encoding: response.headers["content-encoding"] ?? "" };
  } catch (cause) {
    throwIfAborted(signal);
    if (cause instanceof ScrapeError) throw cause;
    throw new ScrapeError(limit.signal.aborted ? timedOut(timeoutMs) : connectionProblem(cause), { cause });
  } finally {
    isFinished = true;
  }
}

async function statusProblem(response: Response): Promise<Problem> {
  const { status, headers } = response;
  // Tenants see this text, so we quote only Go's profiler, and never what another server returns.
  const isQuoted = "x-go-pprof" in headers && (headers["content-encoding"] ?? "identity") === "identity";
  const body = isQuoted ? await readBody(response, MAX_ERROR_BYTES) : undefined;
  response.discard();
  const text = shorten(new TextDecoder().decode(body).trim());
  const message = `the target responded with status ${status}${text && `: ${text}`}`;
  if (status >= 300 && status < 400)
    return {
      reason: "redirect",
      message,
      remedy: "name the final address, since Hearth follows no redirects",
    };
  return { reason: "status", message, remedy: statusRemedy(status, text) };
}

function statusRemedy(status: number, text: string): string {
  if (status === 401 || status === 403) return "give the job credentials that the target accepts";
  if (status === 404) return 'import _ "net/http/pprof" in the program, or correct the port or the path';
  if (text.includes("already in use"))
    return "stop the other scraper or SDK, since Go records only one CPU profile at a time";
  if (text.includes("WriteTimeout")) return "raise the WriteTimeout of the program's HTTP server";
  return status === 400
    ? "check whether the scheme must be https"
    : "find out why the program rejects the request, for example by requesting the same URL with curl";
}

function timedOut(timeoutMs: number): Problem {
  return {
    reason: "timeout",
    message: `the target did not send its profile within ${timeoutMs / 1000} s`,
    remedy: "check that no firewall or NetworkPolicy blocks the scraper, or raise the job's scrape_timeout",
  };
}

function connectionProblem(error: unknown): Problem {
  const { code = "" } = error as NodeJS.ErrnoException;
  if (TLS_ERROR.test(code)) {
    const remedy = "check the scheme, and set ca_file, server_name or a client certificate in tls_config";
    return { reason: "tls", message: `the TLS handshake failed: ${code}`, remedy };
  }
  if (code === "ENOTFOUND" || code === "EAI_AGAIN")
    return { reason: "unreachable", message: "the host name was not found", remedy: "correct the address" };
  if (code === "ECONNREFUSED") {
    const remedy = "check that the program is running, and that it listens on this address and port";
    return { reason: "unreachable", message: "the connection was refused", remedy };
  }
  return {
    reason: "unreachable",
    message: `the connection failed: ${code || shorten(messageOf(error))}`,
    remedy: "check that the program is running, and that this port serves HTTP with the job's scheme",
  };
}
