import { createServiceImplSpec, type MethodImplSpec } from "@connectrpc/connect";

import { methodPath, type ServiceRegistration } from "./service-registration.ts";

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
