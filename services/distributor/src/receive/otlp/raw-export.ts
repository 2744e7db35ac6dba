import { create, createFileRegistry, type DescMessage, type DescService } from "@bufbuild/protobuf";
import {
  FieldDescriptorProto_Label as FieldLabel,
  FieldDescriptorProto_Type as FieldType,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { invariant } from "@hearth/errors";
import { ProfilesService } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";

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

/** Schema of {@link RawExport}. */
export const rawExportSchema: DescMessage = describeRawExport();

/** `ProfilesService`, except that `Export` takes a {@link RawExport}. */
export const rawProfilesService: DescService = describeService();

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
