import type { IncomingHttpHeaders } from "node:http";
import { toBinary } from "@bufbuild/protobuf";
import { PusherService, PushRequestSchema, type PushRequest } from "@hearth/proto/push/v1";
import { methodPath } from "@hearth/rpc";
import { FormData } from "undici";

/**
 * A copy of a client's request, in a form that can be sent to the mirror (a second server) over
 * plain HTTP. The copy never contains the client's credentials.
 */
export interface RequestCopy {
  /** The request path, including the query string but without this server's path prefix. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** Approximate size of the body. */
  readonly sizeBytes: number;
  /** Encodes the body. This is deferred so that no work is wasted if the copy is dropped. */
  readonly body: () => Uint8Array | FormData;
}

/** Creates a copy of a Push request. It uses the Connect protocol, whatever the client used. */
export function pushCopy(request: PushRequest): RequestCopy {
  const sizes = request.series.flatMap(({ labels, samples }) => [
    ...labels.map(({ name, value }) => name.length + value.length),
    ...samples.map(({ rawProfile, ID }) => rawProfile.length + ID.length),
  ]);
  return {
    path: methodPath(PusherService.method.push),
    headers: { "content-type": "application/proto" },
    sizeBytes: sizes.reduce((sum, size) => sum + size, 0),
    body: () => toBinary(PushRequestSchema, request),
  };
}

/** Creates a copy of an OTLP export. `name` is the URL parameter that names the service, if any. */
export function exportCopy(headers: IncomingHttpHeaders, body: Uint8Array, name?: string): RequestCopy {
  const query = name === undefined ? "" : `?name=${encodeURIComponent(name)}`;
  return bodyCopy(`/v1development/profiles${query}`, headers, body);
}

export function bodyCopy(path: string, headers: IncomingHttpHeaders, body: Uint8Array): RequestCopy {
  return {
    path,
    headers: { "content-type": headers["content-type"], "content-encoding": headers["content-encoding"] },
    sizeBytes: body.length,
    body: () => body,
  };
}

export function formCopy(path: string, files: Readonly<Record<string, Uint8Array | undefined>>): RequestCopy {
  const body = (): FormData => {
    const form = new FormData();
    for (const [name, bytes] of Object.entries(files)) if (bytes) form.append(name, new Blob([bytes]), name);
    return form;
  };
  const sizeBytes = Object.values(files).reduce((sum, bytes) => sum + (bytes?.length ?? 0), 0);
  return { path, headers: {}, sizeBytes, body };
}
