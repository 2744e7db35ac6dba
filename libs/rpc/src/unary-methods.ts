import { createServiceImplSpec, type MethodImplSpec } from "@connectrpc/connect";

import { type JsonToBinary, methodPath, type ServiceRegistration } from "./service-registration.ts";

/** A unary RPC method, together with its handler and its request settings. */
export interface UnaryMethod {
  readonly spec: MethodImplSpec & { kind: "unary" };
  readonly readMaxBytes: number;
  readonly jsonToBinary: JsonToBinary | undefined;
  readonly decompressesZstd: boolean | undefined;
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
  for (const {
    service,
    implementation,
    readMaxBytes: own,
    jsonToBinary,
    decompressesZstd,
  } of registrations) {
    for (const spec of Object.values(createServiceImplSpec(service, implementation).methods)) {
      if (spec.kind !== "unary") continue;
      methods.set(methodPath(spec.method), {
        spec,
        readMaxBytes: own ?? readMaxBytes,
        jsonToBinary,
        decompressesZstd,
      });
    }
  }
  return methods;
}
