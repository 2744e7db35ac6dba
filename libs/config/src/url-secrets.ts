import { mask } from "./kind.ts";

/**
 * Matches the credentials at the start of a URL, whose scheme may be missing. The password runs to
 * the last `@`, because people do not always escape `@` and `/` in it.
 */
const USER_AND_PASSWORD = /^((?:[a-z][\w+.-]*:\/\/)?[^\s:/]*:)(?!\/\/)(\S+)(?=@)/iu;
/** Matches a token that stands in the place of the user name. */
const TOKEN = /^([a-z][\w+.-]*:\/\/)([^\s:/]+)(?=@)/iu;
const SECRET_PARAMETER = /([?&][\w-]*(?:password|secret|token|key|sig|signature)=)([^&]+)/giu;
/** Splits a list of URLs, and keeps the separators. */
const BEFORE_URL = /(?<=\s)|(?<=,)(?=[a-z]+:\/\/)/iu;

/** Masks the passwords and tokens in the URLs of a setting's value, at any depth. */
export function withoutUrlSecrets(value: unknown): unknown {
  if (typeof value === "string") return value.split(BEFORE_URL).map(maskUrl).join("");
  if (Array.isArray(value)) return value.map(withoutUrlSecrets);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, withoutUrlSecrets(each)]));
}

function maskUrl(url: string): string {
  const masked = (_: string, before: string, secret: string): string => before + mask(secret);
  return url.replace(USER_AND_PASSWORD, masked).replace(TOKEN, masked).replaceAll(SECRET_PARAMETER, masked);
}
