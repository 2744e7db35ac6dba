import { UnimplementedError } from "@hearth/errors";
import type { ServiceRegistration } from "@hearth/rpc";

/**
 * Returns stubs for the services that are only available on the admin server. Every stub method
 * fails with an error that points the caller to the admin port.
 */
export function movedServices(
  registrations: readonly ServiceRegistration[],
  adminPort: number,
): readonly ServiceRegistration[] {
  return registrations.map(({ service }) => {
    const refuse = (): never => {
      throw new UnimplementedError(
        `${service.typeName} is served by the admin server on port ${adminPort}, since -admin-server.mode is exclusive`,
      );
    };
    const methods = service.methods.map(({ localName }) => [localName, refuse]);
    return { service, implementation: Object.fromEntries(methods), readMaxBytes: undefined };
  });
}
