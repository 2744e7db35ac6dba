import { toBinary, type MessageShape } from "@bufbuild/protobuf";
import type { HandlerContext } from "@connectrpc/connect";
import type { ExportProfilesServiceResponse } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { implement, receivedMessageKey, tenantsKey, type ServiceRegistration } from "@hearth/rpc";
import { incomingRequestKey } from "@hearth/server";
import { tenantOfPush } from "@hearth/tenancy";
import { reportOf } from "../../arrivals/arrival-recorder.ts";
import type { Distributor } from "../../push/distributor.ts";
import type { ArtificialDelay } from "../artificial-delay.ts";
import { chargeProfileMemory } from "../profile-memory.ts";
import { throwWithReason } from "../explain-error.ts";
import { type Mirror, MIRRORED_HEADER } from "../mirror/mirror.ts";
import { exportCopy } from "../mirror/request-copy.ts";
import { exportResponse } from "./export-encoding.ts";
import { partialSuccessOf } from "./partial-success.ts";
import { checkProtocolVersion, VERSION_HEADER } from "./protocol-version.ts";
import { rawExportSchema, rawProfilesService } from "./raw-export.ts";

/** Size limit of a gRPC or Connect message. */
const READ_MAX_BYTES = 100 * 2 ** 20;

/** Creates the handler for OpenTelemetry's `ProfilesService/Export`, over gRPC and Connect. */
export function exportService(
  distributor: Distributor,
  delay: ArtificialDelay,
  mirror?: Mirror,
): ServiceRegistration {
  const exportProfiles = async (
    request: MessageShape<typeof rawExportSchema>,
    context: HandlerContext,
  ): Promise<ExportProfilesServiceResponse> => {
    const startMs = delay.start();
    const tenant = tenantOfPush(context.values.get(tenantsKey));
    // Re-encoding a large request is slow, so reuse the original request bytes when they are
    // available.
    const received = context.values.get(receivedMessageKey);
    const body = received?.bytes ?? toBinary(rawExportSchema, request);
    const pushed = { body, encoding: "protobuf", compression: received?.compression ?? "identity" } as const;
    const incoming = context.values.get(incomingRequestKey);
    chargeProfileMemory(incoming, [body]);
    const report = reportOf(incoming);
    const partialSuccess = partialSuccessOf(
      await distributor.pushExport(tenant, pushed, context.signal, report).catch(throwWithReason),
    );
    if (!context.requestHeader.has(MIRRORED_HEADER))
      mirror?.send(
        tenant,
        exportCopy(
          { "content-type": "application/x-protobuf", "content-encoding": received?.compression },
          body,
        ),
      );
    await delay.wait({
      tenant,
      startMs,
      signal: context.signal,
      setHeader: (name, value) => context.responseHeader.set(name, value),
    });
    return exportResponse(partialSuccess);
  };
  // The service descriptor is built at run time, so the compiler does not know its types.
  const implementation = { export: exportProfiles } as unknown as Parameters<typeof implement>[1];
  return implement(rawProfilesService, implementation, {
    roles: "write",
    readMaxBytes: READ_MAX_BYTES,
    decompressesZstd: true,
    checkHeaders: (headers) => checkProtocolVersion(headers.get(VERSION_HEADER)),
  });
}
