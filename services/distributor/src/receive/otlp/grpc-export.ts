import {
  create,
  createFileRegistry,
  toBinary,
  type DescMessage,
  type DescService,
  type MessageShape,
} from "@bufbuild/protobuf";
import {
  FieldDescriptorProto_Label as FieldLabel,
  FieldDescriptorProto_Type as FieldType,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import type { HandlerContext } from "@connectrpc/connect";
import { invariant } from "@hearth/errors";
import {
  ProfilesService,
  type ExportProfilesServiceResponse,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { implement, receivedMessageKey, tenantsKey, type ServiceRegistration } from "@hearth/rpc";
import { incomingRequestKey } from "@hearth/server";
import { tenantOfPush } from "@hearth/tenancy";
import { reportOf } from "../../arrivals/arrival-recorder.ts";
import type { Distributor } from "../../push/distributor.ts";
import type { ArtificialDelay } from "../artificial-delay.ts";
import { exportCopy, MIRRORED_HEADER, type Mirror } from "../mirror.ts";
import { chargeProfileMemory, throwWithReason } from "../write-request.ts";
import { checkProtocolVersion, exportResponse, partialSuccessOf, VERSION_HEADER } from "./protocol.ts";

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
    await chargeProfileMemory(incoming, [body]);
    const report = reportOf(incoming);
    const stored = distributor
      .pushExport(tenant, pushed, context.signal, report)
      .then(partialSuccessOf, throwWithReason);
    const headers = { "content-type": "application/x-protobuf", "content-encoding": received?.compression };
    if (!context.requestHeader.has(MIRRORED_HEADER))
      mirror?.follow(stored, { tenant, report, copy: () => exportCopy(headers, body) });
    const partialSuccess = await stored;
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

/**
 * A variant of the OpenTelemetry export service that leaves decoding to us. OpenTelemetry has
 * changed the request layout between releases without renaming the package, so our decoder needs
 * the original bytes to tell the layouts apart. To get those bytes, we declare the embedded
 * messages as `bytes` fields, which have the same wire encoding.
 */

/** An `ExportProfilesServiceRequest` whose embedded messages are left as raw bytes. */
export interface RawExport {
  readonly resourceProfiles: readonly Uint8Array[];
  readonly dictionary: Uint8Array;
}

const NAME = "RawExport";
const PACKAGE = "hearth.distributor";

const rawExportSchema: DescMessage = describeRawExport();

/** `ProfilesService`, except that `Export` takes a {@link RawExport}. */
const rawProfilesService: DescService = describeService();

function describeRawExport(): DescMessage {
  const file = create(FileDescriptorProtoSchema, {
    name: "hearth/distributor/raw_export.proto",
    package: PACKAGE,
    syntax: "proto3",
    messageType: [
      {
        name: NAME,
        field: [
          {
            name: "resource_profiles",
            jsonName: "resourceProfiles",
            number: 1,
            type: FieldType.BYTES,
            label: FieldLabel.REPEATED,
          },
          {
            name: "dictionary",
            jsonName: "dictionary",
            number: 2,
            type: FieldType.BYTES,
            label: FieldLabel.OPTIONAL,
          },
        ],
      },
    ],
  });
  const schema = createFileRegistry(file, () => undefined).getMessage(`${PACKAGE}.${NAME}`);
  invariant(schema, "the file descriptor contains the message");
  return schema;
}

function describeService(): DescService {
  const exportMethod = { ...ProfilesService.method.export, input: rawExportSchema };
  return { ...ProfilesService, methods: [exportMethod], method: { export: exportMethod } };
}
