import { hash } from "node:crypto";

import type { S3Settings } from "@hearth/config";
import { outboundPool, type OutboundPool } from "@hearth/rpc/outbound";
import type { Clock } from "@hearth/runtime";

import type { ObjectContent } from "../object-store.ts";
import { RequestError } from "../remote/bucket-client.ts";
import {
  encode,
  type HeaderMap,
  type HttpResponse,
  IDLE_CONNECTION_MS,
  queryString,
  sendRequest,
  sha256Of,
} from "../remote/http-request.ts";
import { fetchCredentials, regionOfEnvironment } from "./aws-environment.ts";
import { CredentialCache } from "./credentials.ts";
import { connectionError, decodeError, responseError } from "./responses.ts";
import { signedHeaders, type Signer, type UnsignedRequest } from "./signature.ts";

export interface S3Request {
  readonly method: "GET" | "PUT" | "DELETE";
  /** The object key, or an empty string if the request is for the bucket itself. */
  readonly key: string;
  /** The query parameters. Parameters without a value are omitted from the URL. */
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly headers?: HeaderMap;
  readonly body?: ObjectContent;
}

export interface S3Deps {
  readonly clock: Clock;
  /** PEM-encoded CA certificates to trust instead of the built-in ones. */
  readonly ca: string | undefined;
}

const EMPTY_HASH = hash("sha256", "");
const CREDENTIAL_CODES = /Token|InvalidAccessKeyId|SignatureDoesNotMatch/u;

/**
 * Sends signed requests to one bucket over pooled connections. If the server rejects a request
 * because of a wrong region, clock skew or stale credentials, we correct the problem for the next
 * attempt.
 */
export class S3Connection implements AsyncDisposable {
  readonly #settings: S3Settings;
  readonly #clock: Clock;
  readonly #credentials: CredentialCache;
  readonly #http: OutboundPool;
  #region: string;
  #address: BucketAddress;
  /** How far the server's clock is ahead of ours. */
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
    const connections = settings.s3MaxConnections || null;
    this.#http = outboundPool({ connect, connections, keepAliveTimeout: IDLE_CONNECTION_MS });
  }

  get endpoint(): string {
    return this.#address.origin;
  }

  /** Describes the credentials in use, for error messages. */
  get identity(): string {
    return this.#credentials.identity;
  }

  /**
   * Signs and sends a request.
   *
   * @throws {RequestError} if the request fails or the response status is not 2xx.
   */
  async send(request: S3Request, signal: AbortSignal): Promise<HttpResponse> {
    const bodyHash = request.body ? (await sha256Of(request.body)).toString("hex") : EMPTY_HASH;
    const signer: Signer = {
      version: this.#settings.s3SignatureVersion,
      credentials: await this.#credentials.get(),
      region: this.#region,
      date: new Date(this.#clock.nowMs() + this.#skewMs),
    };
    const unsigned = this.#addressed(request, bodyHash);
    const { method, body } = request;
    const signed = {
      method,
      origin: this.#address.origin,
      path: unsigned.path,
      headers: signedHeaders(unsigned, signer),
      body,
    };
    const response = await sendRequest(this.#http, signed, signal).catch((error: unknown) => {
      throw connectionError(error);
    });
    if (response.status >= 300) throw this.#learnFrom(response, signer);
    return response;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#http.destroy();
  }

  #addressed({ method, key, query = {}, headers }: S3Request, bodyHash: string): UnsignedRequest {
    const object = key.split("/").map(encode).join("/");
    return {
      method,
      path: `${this.#address.path}/${object}${queryString(query)}`,
      resource: `/${encode(this.#settings.s3BucketName)}/${object}`,
      headers: { ...headers, host: this.#address.host },
      bodyHash,
    };
  }

  #learnFrom({ status, headers, body }: HttpResponse, signer: Signer): RequestError {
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

export interface BucketAddress {
  /** The scheme, host and port that requests are sent to. */
  readonly origin: string;
  /** Value of the `Host` header. */
  readonly host: string;
  /**
   * The path prefix `/<bucket>`, or an empty string if the bucket name is part of the host name.
   */
  readonly path: string;
}

/**
 * Matches the endpoints of providers that prefer or require virtual-hosted addressing, where the
 * bucket name is part of the host name.
 */
const VIRTUAL_HOSTED =
  /^(?:s3[.-].*amazonaws\.com(?:\.cn)?|storage\.googleapis\.com|.*\.aliyuncs\.com|.*\.myqcloud\.com)$/u;
/**
 * Matches bucket names that can safely be used as a subdomain. Such a name must be valid in DNS and
 * must not contain dots, because a wildcard certificate covers only one subdomain level.
 */
const HOST_LABEL = /^[a-z\d][a-z\d-]*$/u;

export function bucketAddress(settings: S3Settings, region: string): BucketAddress {
  const { s3BucketName: bucket, s3BucketLookupType: lookup } = settings;
  const url = endpointUrl(settings, region);
  const isInHost =
    lookup === "auto"
      ? !settings.s3ForcePathStyle && VIRTUAL_HOSTED.test(url.hostname) && HOST_LABEL.test(bucket)
      : lookup === "virtual-hosted-style";
  const host = isInHost ? `${bucket}.${url.host}` : url.host;
  return { origin: `${url.protocol}//${host}`, host, path: isInHost ? "" : `/${encode(bucket)}` };
}

/** Finds the region in endpoints such as `s3.eu-west-1.amazonaws.com`. */
export function regionOfEndpoint(endpoint: string): string | undefined {
  return /[.-]([a-z]{2}(?:-[a-z]+){1,4}-\d+)\.(?:vpce\.)?(?:amazonaws|backblazeb2|wasabisys|oraclecloud)\.com/u.exec(
    endpoint,
  )?.[1];
}

function endpointUrl({ s3Endpoint, s3Insecure }: S3Settings, region: string): URL {
  const endpoint = s3Endpoint || "s3.amazonaws.com";
  const url = new URL(endpoint.includes("://") ? endpoint : `${s3Insecure ? "http" : "https"}://${endpoint}`);
  if (url.hostname === "s3.amazonaws.com")
    url.hostname = `s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
  return url;
}
