import type { DescMethod, DescService, MessageShape } from "@bufbuild/protobuf";
import {
  type ConnectRouter,
  createServiceImplSpec,
  type HandlerContext,
  type MethodImplSpec,
  type ServiceImpl,
} from "@connectrpc/connect";
import type { RequiredRole } from "@hearth/tenancy";

import { jsonOptions } from "./codec.ts";

/**
 * A service definition paired with its implementation. The service behaves the same whether it is
 * served on a port or called through the in-process transport.
 */
export interface ServiceRegistration {
  readonly service: DescService;
  /**
   * The handlers, keyed by each method's `localName`. Calling a method that has no handler fails
   * with `unimplemented`.
   */
  readonly implementation: Partial<ServiceImpl<DescService>>;
  /**
   * The maximum size of a request message, checked both before and after decompression. If
   * undefined, the server's limit applies.
   */
  readonly readMaxBytes: number | undefined;
  /**
   * Converts JSON requests to binary protobuf. Set this for services that accept large JSON
   * requests.
   */
  readonly jsonToBinary?: JsonToBinary | undefined;
  /**
   * Whether to accept binary gRPC messages that are compressed with zstd. The implementation must
   * decompress them itself (see `ReceivedMessage`). The server cannot do that, because a zstd
   * stream need not state its size, so the server would not know how much memory to reserve.
   */
  readonly decompressesZstd?: boolean | undefined;
  /**
   * Whether to reject JSON requests that contain unknown fields. Set this for services where
   * silently ignoring a misspelled field would do harm.
   */
  readonly rejectsUnknownFields?: boolean | undefined;
  /**
   * Inspects the headers of a client's call after it is admitted and before its body is read, and
   * throws to reject it. Internal listeners skip this check.
   */
  readonly checkHeaders?: ((headers: Headers) => void) | undefined;
  /** The roles that clients need. Without them, the service can only be served internally. */
  readonly roles?: ServiceRoles | undefined;
}

/** The role that a client needs for all methods of a service, or for each of them. */
export type ServiceRoles<S extends DescService = DescService> =
  | RequiredRole
  | { readonly [Name in keyof S["method"]]: RequiredRole | AuditedMethod<S["method"][Name]> };

export interface AuditedMethod<Method extends Pick<DescMethod, "input" | "output"> = DescMethod> {
  readonly role: RequiredRole;
  /**
   * Tells the audit log what a call was aimed at. Describe what the handler understood, because a
   * caller could pad or disguise the raw text to hide the target.
   *
   * @param response - undefined if the call has failed.
   */
  target(request: MessageShape<Method["input"]>, response?: MessageShape<Method["output"]>): string;
}

export interface ServiceOptions<S extends DescService> extends Partial<
  Pick<ServiceRegistration, "readMaxBytes" | "jsonToBinary" | "decompressesZstd" | "checkHeaders">
> {
  readonly roles?: ServiceRoles<S>;
}

/**
 * Converts a request from JSON to binary protobuf. The conversion runs in a worker thread, because
 * JSON carries profiles as base64, which takes 40 ms per megabyte to decode.
 */
export type JsonToBinary = (
  json: Uint8Array,
  tenant: string,
  signal: AbortSignal,
  method: DescMethod,
) => Promise<Uint8Array>;

/**
 * Pairs a service with its implementation. The compiler checks each handler against the service
 * definition.
 */
export function implement<S extends DescService>(
  service: S,
  implementation: Partial<ServiceImpl<S>>,
  options: ServiceOptions<NoInfer<S>> = {},
): ServiceRegistration {
  return { service, implementation, readMaxBytes: undefined, ...options };
}

/**
 * Like {@link implement}, but loads the implementation when the first call arrives. All methods of
 * the service must be unary.
 */
export function implementOnDemand<S extends DescService>(
  service: S,
  load: () => Promise<ServiceImpl<S>>,
  options: ServiceOptions<NoInfer<S>> = {},
): ServiceRegistration {
  type Handlers = Record<string, (request: unknown, context: HandlerContext) => unknown>;
  let loaded: Promise<unknown> | undefined;
  const handlers: Handlers = {};
  for (const { localName } of service.methods) {
    handlers[localName] = async (request, context) => {
      loaded ??= load();
      return ((await loaded) as Handlers)[localName]?.(request, context);
    };
  }
  return implement(service, handlers as Partial<ServiceImpl<S>>, options);
}

/**
 * Adds `registrations` to a Connect router. `readMaxBytes` is the maximum request size for services
 * that do not set their own limit.
 */
export function mountServices(
  router: ConnectRouter,
  registrations: readonly ServiceRegistration[],
  readMaxBytes: number,
): void {
  for (const { service, implementation, readMaxBytes: own, rejectsUnknownFields } of registrations) {
    router.service(service, implementation, {
      readMaxBytes: own ?? readMaxBytes,
      ...(rejectsUnknownFields && { jsonOptions: { ...jsonOptions, ignoreUnknownFields: false } }),
    });
  }
}

/**
 * Returns the URL path of a method, `/package.Service/Method`, which is the same for all protocols.
 */
export function methodPath(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

/** A unary RPC method, together with its handler and its request settings. */
export interface UnaryMethod extends Pick<ServiceRegistration, "jsonToBinary" | "decompressesZstd"> {
  readonly spec: MethodImplSpec & { kind: "unary" };
  readonly readMaxBytes: number;
}

/**
 * Returns the unary methods of `registrations`, keyed by URL path. `readMaxBytes` is the default
 * request size limit, which each service may override.
 */
export function unaryMethods(
  registrations: readonly ServiceRegistration[],
  readMaxBytes: number,
): ReadonlyMap<string, UnaryMethod> {
  const methods = new Map<string, UnaryMethod>();
  for (const registration of registrations) {
    const { service, implementation, jsonToBinary, decompressesZstd } = registration;
    const settings = {
      readMaxBytes: registration.readMaxBytes ?? readMaxBytes,
      jsonToBinary,
      decompressesZstd,
    };
    for (const spec of Object.values(createServiceImplSpec(service, implementation).methods))
      if (spec.kind === "unary") methods.set(methodPath(spec.method), { spec, ...settings });
  }
  return methods;
}
