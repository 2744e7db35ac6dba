import type { DescMethod, DescService } from "@bufbuild/protobuf";
import type { ConnectRouter, ServiceImpl } from "@connectrpc/connect";

import { jsonOptions } from "./codec-options.ts";

/**
 * A service and its implementation. A server can serve it on a port, and the in-process transport
 * can call it directly, with the same behavior.
 */
export interface ServiceRegistration {
  readonly service: DescService;
  /** Methods by local name. Missing ones return `unimplemented`. */
  readonly implementation: Partial<ServiceImpl<DescService>>;
  /**
   * Size limit of a request message, before and after decompression. If undefined, the server's
   * limit applies.
   */
  readonly readMaxBytes: number | undefined;
  /** Set for services that accept large requests in JSON. */
  readonly jsonToBinary?: JsonToBinary | undefined;
  /** Set for services where ignoring a misspelled field in JSON would do harm. */
  readonly refusesUnknownFields?: boolean | undefined;
}

/**
 * Converts a request from JSON to binary protobuf in a worker thread. JSON contains profiles as
 * base64, which takes 40 ms per megabyte to decode.
 */
export type JsonToBinary = (json: Uint8Array, tenant: string, signal: AbortSignal) => Promise<Uint8Array>;

/** Creates a registration, and checks the types of all methods at compile time. */
export function implement<S extends DescService>(
  service: S,
  implementation: Partial<ServiceImpl<S>>,
  options: { readMaxBytes?: number; jsonToBinary?: JsonToBinary } = {},
): ServiceRegistration {
  return {
    service,
    implementation,
    readMaxBytes: options.readMaxBytes,
    jsonToBinary: options.jsonToBinary,
  };
}

/**
 * Registers services that Hearth does not support, so that clients get `unimplemented` instead of a
 * 404.
 */
export function unimplementedServices(services: readonly DescService[]): ServiceRegistration[] {
  return services.map((service) => implement(service, {}));
}

/**
 * Adds `registrations` to a Connect router. `readMaxBytes` applies to those without their own
 * limit.
 */
export function mountServices(
  router: ConnectRouter,
  registrations: readonly ServiceRegistration[],
  readMaxBytes: number,
): void {
  for (const { service, implementation, readMaxBytes: own, refusesUnknownFields } of registrations) {
    router.service(service, implementation, {
      readMaxBytes: own ?? readMaxBytes,
      ...(refusesUnknownFields && { jsonOptions: { ...jsonOptions, ignoreUnknownFields: false } }),
    });
  }
}

/**
 * Returns the URL path of a method, `/package.Service/Method`, which is the same for all protocols.
 */
export function methodPath(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}
