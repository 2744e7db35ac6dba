/** Size limit after decompression. Without it, a small gzipped file could crash the tab. */
const MAX_BYTES = 512e6;
/** The deepest nesting in practice is a gzipped multipart form that contains a gzipped profile. */
const MAX_LAYERS = 3;
const FORM_START = /^--([\w'()+,./:=?-]{1,70})\r\n/u;

/** Returns the profile in a file, which may be gzipped or be the body of an agent's request. */
export async function unwrap(file: Blob): Promise<Uint8Array> {
  let content = file;
  for (let layer = 0; layer < MAX_LAYERS; layer++) {
    const start = new Uint8Array(await content.slice(0, 80).arrayBuffer());
    const boundary = FORM_START.exec(new TextDecoder().decode(start))?.[1];
    if (start[0] === 0x1f && start[1] === 0x8b) content = await gunzip(content);
    else if (boundary !== undefined) content = await profileInForm(content, boundary);
  }
  if (content.size > MAX_BYTES)
    throw new Error(`The profile is larger than ${MAX_BYTES / 1e6} MB. Record for a shorter time.`);
  return new Uint8Array(await content.arrayBuffer());
}

/** Decompresses a file. Stops early once the output exceeds `MAX_BYTES`. */
async function gunzip(file: Blob): Promise<Blob> {
  const reader = file.stream().pipeThrough(new DecompressionStream("gzip")).getReader();
  const parts: Uint8Array<ArrayBuffer>[] = [];
  try {
    for (let sizeBytes = 0; sizeBytes <= MAX_BYTES;) {
      const { value } = await reader.read();
      if (!value) break;
      parts.push(value);
      sizeBytes += value.length;
    }
  } catch (cause) {
    throw new Error("The gzip data is damaged or incomplete.", { cause });
  }
  return new Blob(parts);
}

async function profileInForm(body: Blob, boundary: string): Promise<Blob> {
  const headers = { "Content-Type": `multipart/form-data; boundary="${boundary}"` };
  const form = await new Response(body, { headers }).formData();
  const part = form.get("profile") ?? form.get("jfr");
  if (part === null) throw new Error('The form has no part named "profile" or "jfr".');
  return new Blob([part]);
}
