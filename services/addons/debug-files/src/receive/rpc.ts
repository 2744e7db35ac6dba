import { create, toBinary, toJsonString, type MessageInitShape } from "@bufbuild/protobuf";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { HandlerContext } from "@connectrpc/connect";
import { InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import { normalizeBuildId } from "@hearth/object-store";
import {
  DebuginfoService,
  FileMetadata_Type,
  ObjectMetadata_State,
  type FileMetadata,
  ListDebuginfoResponseSchema,
  ObjectMetadataSchema,
  type ListDebuginfoResponse,
} from "@hearth/proto/debuginfo/v1alpha1";
import { FILE_EXISTS_HEADER } from "@hearth/reports/text/api";
import {
  responseFormKey,
  encodedMessage,
  implement,
  tenantsKey,
  type ServiceRegistration,
} from "@hearth/rpc";
import { tenantOfPush } from "@hearth/tenancy";
import { buildOf, REQUEST_COST_BYTES, uploadTimeoutMs, type Uploads } from "./uploads.ts";

/**
 * The responses when a client offers to upload a debug file. Pyroscope's clients compare two of
 * these texts, so those must not change: Alloy asks again later only after `in_progress`, and
 * profilecli fails only after `disabled`.
 */
const OFFER_REASONS = {
  in_progress:
    "A previous upload is still in-progress and not stale yet (only stale uploads can be retried).",
  disabled: "DebugInfo upload disabled",
  granted: "The server does not have this file yet.",
  exists: "The file already exists.",
  // An offer without a hash (`otelFileId`) counts as the stored file if it has the same name and
  // type. Under another name, the file is accepted, and replaces the stored one if it turns out to
  // describe more functions or lines.
  exists_without_lines:
    "The file already exists, but has no usable DWARF. To replace it, upload a better file under another name, or delete it first.",
  no_build_id: "Files without a GNU build ID are not stored.",
} as const;

type OfferOutcome = keyof typeof OFFER_REASONS;

const FILE_TYPES = [FileMetadata_Type.EXECUTABLE_FULL, FileMetadata_Type.EXECUTABLE_NO_TEXT];
const READ_MAX_BYTES = 64 << 10;
/**
 * Longer file names, Go build IDs and `otelFileId`s lose their beginning. Files are stored under
 * their GNU build ID, so this cannot mix up binaries. We only display these texts, and compare the
 * name or `otelFileId` to recognize a repeated offer for the same binary.
 */
const MAX_TEXT_LENGTH = 256;

export function debuginfoRpc(uploads: Uploads): ServiceRegistration {
  const { store, metrics } = uploads;
  return implement(
    DebuginfoService,
    {
      async shouldInitiateUpload({ file }, context) {
        const outcome = await handleOffer(uploads, file, context).catch((error: unknown) => {
          if (error instanceof ResourceExhaustedError) metrics.offers.inc({ outcome: "limited" });
          throw error;
        });
        metrics.offers.inc({ outcome });
        if (outcome === "exists" || outcome === "exists_without_lines")
          context.responseHeader.set(FILE_EXISTS_HEADER, "true");
        return { shouldInitiateUpload: outcome === "granted", reason: OFFER_REASONS[outcome] };
      },
      async uploadFinished(request, context) {
        await store.finish(buildOf(tenantOf(context), request), context.signal);
        return {};
      },
      listDebuginfo: (_, context) => encodeList(uploads, context),
      async deleteDebuginfo(request, context) {
        await store.delete(buildOf(tenantOf(context), request), context.signal);
        return {};
      },
    },
    {
      readMaxBytes: READ_MAX_BYTES,
      roles: {
        shouldInitiateUpload: "write",
        uploadFinished: "write",
        listDebuginfo: "read",
        deleteDebuginfo: {
          role: "delete",
          target: ({ gnuBuildId }) => normalizeBuildId(gnuBuildId) ?? gnuBuildId,
        },
      },
    },
  );
}

async function handleOffer(
  { settings, store, limits, inUse }: Uploads,
  offered: FileMetadata | undefined,
  context: HandlerContext,
): Promise<OfferOutcome> {
  const tenant = tenantOf(context);
  if (!settings.enabled) return "disabled";
  if (!offered) throw new InvalidArgumentError("file is required, with its gnu_build_id and type");
  if (offered.gnuBuildId === "") return "no_build_id";
  const build = buildOf(tenant, offered);
  const file = describeFile(offered);
  // Report an exceeded limit as an error. If we declined the upload instead, Alloy would never
  // offer the file again.
  limits.check(tenant);
  const staleMs = settings.uploadStaleMs + uploadTimeoutMs(settings);
  const claim = await store.claim(
    build,
    { file, staleMs, quotaBytes: limits.quotaBytes(tenant) },
    context.signal,
  );
  if (claim === "granted") limits.charge(tenant, REQUEST_COST_BYTES);
  if (claim !== "exists") return claim;
  // The offer shows that the binary still runs, so keep its stored file from expiring.
  inUse.enqueue(tenant, [build.buildId]);
  // After an upload, we build the file's index: a table that maps code addresses to functions and
  // source lines. Tell the client if that gave us no lines, because the index has only function
  // names ("names") or could not be built ("failed"). Skip this lookup for agents, which set
  // `otelFileId`. They offer a file from every instance, and nobody reads our response's reason.
  const state = file.otelFileId === "" ? (await store.state(build, context.signal)).state : undefined;
  return state === "names" || state === "failed" ? "exists_without_lines" : claim;
}

function describeFile({ name, goBuildId, otelFileId, type: given }: FileMetadata) {
  const type = FILE_TYPES.find((known) => known === given);
  if (type === undefined) {
    throw new InvalidArgumentError(
      `invalid file.type ${given}: expected TYPE_EXECUTABLE_FULL (1) or TYPE_EXECUTABLE_NO_TEXT (2)`,
    );
  }
  return { name: tail(name), goBuildId: tail(goBuildId), otelFileId: tail(otelFileId), type };
}

function tail(text: string): string {
  return text.slice(-MAX_TEXT_LENGTH).toWellFormed();
}

/**
 * Builds the list of files. Each file's entry is encoded as soon as it has been read, because
 * encoding a long list all at once would block the thread.
 */
async function encodeList(uploads: Uploads, context: HandlerContext): Promise<ListDebuginfoResponse> {
  const schema = ListDebuginfoResponseSchema;
  const form = context.values.get(responseFormKey);
  const files = listFiles(uploads, context);
  if (form.type === "message") return create(schema, { object: await Array.fromAsync(files) });
  if (form.type === "binary") {
    const encoded = await Array.fromAsync(files, (file) =>
      toBinary(schema, create(schema, { object: [file] })),
    );
    return encodedMessage(schema, Buffer.concat(encoded));
  }
  const texts = await Array.fromAsync(files, (file) =>
    toJsonString(ObjectMetadataSchema, create(ObjectMetadataSchema, file)),
  );
  if (texts.length > 0) form.write(Buffer.from(`{"object":[${texts.join(",")}]}`));
  return create(schema);
}

async function* listFiles(
  { store }: Uploads,
  context: HandlerContext,
): AsyncGenerator<MessageInitShape<typeof ObjectMetadataSchema>> {
  for await (const upload of store.list(tenantOf(context), context.signal)) {
    yield {
      file: { ...upload.file, gnuBuildId: upload.buildId },
      startedAt: timestampFromMs(upload.startedUnixMs),
      ...(upload.finishedUnixMs !== undefined && {
        state: ObjectMetadata_State.UPLOADED,
        finishedAt: timestampFromMs(upload.finishedUnixMs),
        sizeBytes: BigInt(upload.content?.sizeBytes ?? 0),
      }),
    };
  }
}

function tenantOf({ values }: HandlerContext): string {
  return tenantOfPush(values.get(tenantsKey));
}
