import { create, type DescMethodUnary, type DescService } from "@bufbuild/protobuf";
import type { HandlerContext, Transport } from "@connectrpc/connect";
import { UnavailableError } from "@hearth/errors";
import {
  DescribeServerResponseSchema,
  MaintenanceService,
  type DescribeServerResponse,
} from "@hearth/proto/hearth/maintenance/v1";
import { CompactionAdminService, IndexService } from "@hearth/proto/hearth/metastore/v1";
import { errorInterceptor, implement, serveOnSocket, type ServiceRegistration } from "@hearth/rpc";
import { noopLogger } from "@hearth/telemetry";
import { newSocketPath } from "./server-sockets.ts";

/** Gives maintenance commands of the CLI access to a server that has started all its components. */
export interface StartedServer {
  readonly deletionUrl: string;
  readonly metastore: () => Promise<Transport>;
}

/** Tells commands how a server was started. */
export type ServerDescription = Omit<DescribeServerResponse, "$typeName" | "$unknown" | "deletionUrl">;

const READ_MAX_BYTES = 16 * 2 ** 20;

/**
 * The socket through which maintenance commands read this server's configuration and call its
 * metastore. It opens before the server's components, because `storage check` is needed most while
 * the server is waiting for its bucket.
 */
export class MaintenanceSocket implements AsyncDisposable {
  /** This is undefined while the server starts or waits. */
  started: StartedServer | undefined;
  #listener: AsyncDisposable | undefined;

  /** Opens the socket. A server works without it, so a failure is returned as a warning. */
  async open(description: ServerDescription, uid: number | undefined): Promise<string[]> {
    const describeServer = () =>
      create(DescribeServerResponseSchema, { ...description, deletionUrl: this.started?.deletionUrl ?? "" });
    const services = [
      implement(MaintenanceService, { describeServer }),
      this.#forwarding(IndexService),
      this.#forwarding(CompactionAdminService),
    ];
    const warning = "maintenance commands will not find this server, so give them its flags";
    try {
      const path = await newSocketPath(description, uid);
      if (path === undefined) return [`${warning}: no private directory can be created in /tmp`];
      const interceptors = [errorInterceptor(noopLogger)];
      this.#listener = await serveOnSocket(path, { services, interceptors, readMaxBytes: READ_MAX_BYTES });
      return [];
    } catch (error) {
      return [`${warning}: ${String(error)}`];
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#listener?.[Symbol.asyncDispose]();
    this.#listener = undefined;
  }

  /**
   * Passes calls on to the metastore's leader, in the same way as the server's own components do.
   */
  #forwarding(service: DescService): ServiceRegistration {
    const forward = (method: DescMethodUnary) => async (request: object, context: HandlerContext) => {
      if (!this.started) throw new UnavailableError("the server has not started yet; see its /ready");
      const transport = await this.started.metastore();
      const response = await transport.unary(method, context.signal, undefined, undefined, request as never);
      return response.message;
    };
    const handlers = service.methods.map((method) => [method.localName, forward(method as DescMethodUnary)]);
    return { service, implementation: Object.fromEntries(handlers), readMaxBytes: undefined };
  }
}
