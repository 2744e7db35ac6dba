import { hash } from "node:crypto";
import { Readable } from "node:stream";
import type { S3Settings } from "@hearth/config";
import type { Clock } from "@hearth/runtime";
import { Agent, EnvHttpProxyAgent, type Dispatcher } from "undici";

import { readBody, sha256Of, slicesOf } from "../remote/body.ts";
import { RequestError } from "../remote/bucket-client.ts";
import { bucketAddress, encode, regionOfEndpoint, type BucketAddress } from "./address.ts";
import { fetchCredentials, regionOfEnvironment } from "./aws-environment.ts";
import { CredentialCache } from "./credentials.ts";
import { connectionError, decodeError, responseError } from "./responses.ts";
import { signedHeaders, type HeaderMap, type Signer, type UnsignedRequest } from "./signature.ts";

export interface S3Request {
  readonly method: "GET" | "PUT" | "DELETE";
  /** Empty for requests about the bucket. */
  readonly key: string;
  /** Parameters without a value are left out. */
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly headers?: HeaderMap;
  readonly body?: Uint8Array;
}

export interface S3Response {
  readonly status: number;
  readonly headers: HeaderMap;
  readonly body: Uint8Array;
}

export interface S3Deps {
  readonly clock: Clock;
  /** Certificate authorities in PEM format that replace the built-in ones. */
  readonly ca: string | undefined;
}

const EMPTY_HASH = hash("sha256", "");
const CREDENTIAL_CODES = /Token|InvalidAccessKeyId|SignatureDoesNotMatch/u;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])(?::|$)/u;
/** AWS closes idle connections after about 20 seconds. Closing first avoids failed requests. */
const IDLE_CONNECTION_MS = 15_000;

/**
 * Sends signed requests to one bucket over pooled connections. When the server complains about the
 * region, the time or the credentials, it corrects them for the next attempt.
 */
export class S3Connection implements AsyncDisposable {
  readonly #settings: S3Settings;
  readonly #clock: Clock;
  readonly #credentials: CredentialCache;
  readonly #http: Dispatcher;
  #region: string;
  #address: BucketAddress;
  /** The server's time minus ours. */
  #skewMs = 0;

  constructor(settings: S3Settings, { clock, ca }: S3Deps) {
    this.#settings = settings;
    this.#clock = clock;
    this.#region =
      settings.s3Region || regionOfEndpoint(settings.s3Endpoint) || regionOfEnvironment() || "us-east-1";
    this.#address = bucketAddress(settings, this.#region);
    this.#credentials = new CredentialCache(
      () => fetchCredentials(settings, regionOfEnvironment() ?? this.#region),
      clock,
    );
    const connect = {
      ca,
      rejectUnauthorized: !settings.s3InsecureSkipVerify,
      timeout: settings.s3ConnectTimeoutMs,
    };
    const options = {
      connect,
      connections: settings.s3MaxConnections || null,
      keepAliveTimeout: IDLE_CONNECTION_MS,
    };
    this.#http = LOOPBACK.test(this.#address.host)
      ? new Agent(options)
      : new EnvHttpProxyAgent({ ...options, requestTls: connect });
  }

  get endpoint(): string {
    return this.#address.origin;
  }

  get identity(): string {
    return this.#credentials.identity;
  }

  /** @throws {RequestError} unless the status is 2xx. */
  async send(request: S3Request, signal: AbortSignal): Promise<S3Response> {
    const bodyHash = request.body ? (await sha256Of(request.body)).toString("hex") : EMPTY_HASH;
    const signer: Signer = {
      version: this.#settings.s3SignatureVersion,
      credentials: await this.#credentials.get(),
      region: this.#region,
      date: new Date(this.#clock.nowMs() + this.#skewMs),
    };
    const unsigned = this.#addressed(request, bodyHash);
    const response = await this.#exchange({
      origin: this.#address.origin,
      method: request.method,
      path: unsigned.path,
      headers: signedHeaders(unsigned, signer),
      body: request.body?.length ? Readable.from(slicesOf(request.body)) : null,
      signal,
    });
    if (response.status >= 300) throw this.#learnFrom(response, signer);
    return response;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#http.destroy();
  }

  #addressed({ method, key, query = {}, headers }: S3Request, bodyHash: string): UnsignedRequest {
    const object = key.split("/").map(encode).join("/");
    const parameters = Object.entries(query).flatMap(([name, value]) =>
      value ? [`${name}=${encode(value)}`] : [],
    );
    return {
      method,
      path: `${this.#address.path}/${object}${parameters.length > 0 ? `?${parameters.join("&")}` : ""}`,
      resource: `/${encode(this.#settings.s3BucketName)}/${object}`,
      headers: { ...headers, host: this.#address.host, "user-agent": "hearth" },
      bodyHash,
    };
  }

  async #exchange(request: Dispatcher.RequestOptions): Promise<S3Response> {
    try {
      const { statusCode, headers, body } = await this.#http.request(request);
      return { status: statusCode, headers: headers as HeaderMap, body: await readBody(body) };
    } catch (error) {
      throw connectionError(error);
    }
  }

  #learnFrom({ status, headers, body }: S3Response, signer: Signer): RequestError {
    const document = decodeError(body);
    const error = responseError(status, document);
    if (CREDENTIAL_CODES.test(error.code)) this.#credentials.reject(signer.credentials);
    if (error.code === "RequestTimeTooSkewed")
      this.#skewMs = Date.parse(headers["date"] ?? "") - this.#clock.nowMs() || 0;
    const region = headers["x-amz-bucket-region"] ?? document.Region ?? "";
    if (status > 400 || region === signer.region || !/^[\w-]+$/u.test(region)) return error;
    const explanation = `the bucket is in region ${region}: ${error.message}`;
    if (this.#settings.s3Region !== "") return new RequestError(error.kind, error.code, explanation);
    this.#region = region;
    this.#address = bucketAddress(this.#settings, region);
    return new RequestError("transient", error.code, explanation);
  }
}
