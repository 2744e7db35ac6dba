import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { shellWord } from "@hearth/config";

import { CA_PATH } from "../../support/certificates.ts";
import { runCommands } from "./shell.ts";

const START = join(import.meta.dirname, "..", "..", "..", "scripts", "start.mjs");
const TIMEOUT_MS = 180_000;

/** The files in `$PRINTED`, and the titles under which `token new` prints their content. */
const PRINTED_FILES = {
  "collector.yaml": "OpenTelemetry Collector",
  "curl-upload.sh": "curl, to upload",
  "profilecli-upload.sh": "profilecli, to upload",
};

/** Java ignores `SSL_CERT_FILE`, and needs the authority in a store of its own. */
export const JAVA_TRUST = {
  commands: [
    "rm -f trust.p12",
    'keytool -importcert -noprompt -file "$SSL_CERT_FILE" -keystore trust.p12 -storepass changeit',
  ],
  env: {
    JAVA_TOOL_OPTIONS: "-Djavax.net.ssl.trustStore=trust.p12 -Djavax.net.ssl.trustStorePassword=changeit",
  },
};

/** Runs `token new` on `auth.yaml` in `dir`, and returns what it prints. */
export function createToken(dir: string, flags: string, signal: AbortSignal): Promise<string> {
  const command = `${shellWord(process.execPath)} ${shellWord(START)} token new ${flags} --file auth.yaml`;
  return runCommands([command], { dir, timeoutMs: TIMEOUT_MS }, signal);
}

/**
 * Returns the variables with which senders reach the server. They come from the output of `token
 * new`, so the suite also proves the settings that users are told to paste.
 */
export function senderEnvironment(printed: string, dir: string): Record<string, string> {
  const blocks = printed.split("\n\n");
  for (const [name, title] of Object.entries(PRINTED_FILES)) {
    const block = blocks.find((each) => each.startsWith(`# ${title}`));
    if (block === undefined) throw new Error(`token new printed no settings for ${title}`);
    writeFileSync(join(dir, name), `${block}\n`);
  }
  const exported = [...printed.matchAll(/^export (\w+)=(.*)$/gmu)].map(([, name, value]) => [name, value]);
  return {
    ...(Object.fromEntries(exported) as Record<string, string>),
    PRINTED: dir,
    // Go, Python, Ruby and Rust read the first of these.
    SSL_CERT_FILE: CA_PATH,
    NODE_EXTRA_CA_CERTS: CA_PATH,
    CURL_CA_BUNDLE: CA_PATH,
  };
}
