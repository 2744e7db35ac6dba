import { FailedPreconditionError } from "@hearth/errors";

import { readSettingFile } from "../files.ts";
import { setting, type Values } from "../setting.ts";

type HttpClientValues = Values<ReturnType<typeof httpClientFields>>;

const HEADER = /^([\w-]+)=([ -~]*)$/u;
/** A comma separates two headers only if a name follows, so a value may contain commas. */
const BEFORE_HEADER = /,\s*(?=[\w-]+=)/u;

/**
 * Declares the settings for calling a server that the operator runs, such as an Alertmanager.
 *
 * @param prefix - the first part of each flag, such as `alerts`.
 * @param server - names the server in the help, such as `Alertmanager`.
 */
export function httpClientFields(prefix: string, server: string) {
  return {
    timeoutMs: setting.durationMs({
      flag: `${prefix}.timeout`,
      default: "10s",
      min: "1ms",
      doc: `Time limit for a request to ${server}.`,
    }),
    bearerToken: setting.secret({
      flag: `${prefix}.bearer-token`,
      default: "",
      doc: `Bearer token for ${server}.`,
    }),
    basicAuthUsername: setting.string({
      flag: `${prefix}.basic-auth-username`,
      default: "",
      doc: `User name for basic authentication at ${server}.`,
    }),
    basicAuthPassword: setting.secret({
      flag: `${prefix}.basic-auth-password`,
      default: "",
      doc: `Password for basic authentication at ${server}.`,
    }),
    headers: setting.secret({
      flag: `${prefix}.headers`,
      default: "",
      doc: `Further headers for ${server}, as in X-Team=shop,X-Key=secret.`,
    }),
    caFile: setting.string({
      flag: `${prefix}.ca-file`,
      default: "",
      doc: `File with the certificates, in PEM format, of the authorities that ${server}'s certificate is checked against. Empty: the usual public authorities.`,
    }),
  };
}

/** Checks the settings of {@link httpClientFields}. The messages contain no secrets. */
export function httpClientProblems(prefix: string, values: HttpClientValues): string[] {
  const problems: string[] = [];
  if (values.bearerToken !== "" && values.basicAuthUsername !== "")
    problems.push(`-${prefix}.bearer-token and -${prefix}.basic-auth-username exclude each other`);
  if (values.basicAuthPassword !== "" && values.basicAuthUsername === "")
    problems.push(`-${prefix}.basic-auth-password needs -${prefix}.basic-auth-username`);
  if (!/^[!-~]*$/u.test(values.bearerToken.trim()))
    problems.push(`-${prefix}.bearer-token must consist of ASCII characters without spaces`);
  if (!splitHeaders(values.headers).every((header) => HEADER.test(header)))
    problems.push(`-${prefix}.headers must be names and values in ASCII, such as X-Team=shop,X-Key=secret`);
  return problems;
}

/**
 * Returns the options for an `HttpClient` from `@hearth/rpc/outbound`.
 *
 * @throws {FailedPreconditionError} if the CA file cannot be read or contains no certificate.
 */
export async function httpClientOptions(
  prefix: string,
  values: HttpClientValues,
): Promise<{ timeoutMs: number; headers: Record<string, string>; ca?: string }> {
  const { timeoutMs, caFile } = values;
  const options = { timeoutMs, headers: headersOf(values) };
  if (caFile === "") return options;
  const flag = `-${prefix}.ca-file`;
  const ca = await readSettingFile({ flag, path: caFile });
  if (!ca.includes("-----BEGIN CERTIFICATE-----"))
    throw new FailedPreconditionError(
      `${flag} must name a PEM file that contains a certificate: path=${caFile}`,
    );
  return { ...options, ca };
}

function headersOf(values: HttpClientValues): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const header of splitHeaders(values.headers)) {
    const [, name = "", value = ""] = HEADER.exec(header) ?? [];
    headers[name.toLowerCase()] = value;
  }
  const { bearerToken, basicAuthUsername: user, basicAuthPassword: password } = values;
  // A token that was copied from a file often ends in a line break.
  if (bearerToken !== "") headers["authorization"] = `Bearer ${bearerToken.trim()}`;
  if (user !== "")
    headers["authorization"] = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
  return headers;
}

function splitHeaders(text: string): string[] {
  return text.trim() === "" ? [] : text.trim().split(BEFORE_HEADER);
}
