import { unescape } from "node:querystring";
import { shorten } from "@hearth/errors";

const EXAMINED_CHARACTERS = 8192;
const MIN_WORD_LENGTH = 4;
/** Shorter words of a path, such as `write`, are not secrets, and often occur in useful errors. */
const MIN_PATH_WORD_LENGTH = 8;
const MASK = "***";

/**
 * Returns the start of another server's error, for the log. Tenants must never see it. Servers and
 * proxies often repeat the request, so we mask whatever may be a secret in it. We also mask each
 * word of a secret, because the characters between the words may have been escaped.
 *
 * @param headers - the headers that the operator has set, including credentials.
 */
export function errorExcerpt(text: string, url: URL, headers: Readonly<Record<string, string>>): string {
  const parameters = url.search.slice(1).split("&");
  const given = [
    url.username,
    url.password,
    ...parameters.map((parameter) => parameter.slice(parameter.indexOf("=") + 1)),
    ...Object.values(headers).flatMap((value) =>
      value.startsWith("Basic ")
        ? [value, ...Buffer.from(value.slice(6), "base64").toString().split(":")]
        : value,
    ),
  ].flatMap((value) => [value, unescape(value)]);
  const secrets = [
    ...given.filter((value) => value.length > 1),
    ...given.flatMap((value) => wordsOf(value, MIN_WORD_LENGTH)),
    ...wordsOf(unescape(url.pathname), MIN_PATH_WORD_LENGTH),
  ].sort((a, b) => b.length - a.length);
  const start = text.slice(0, EXAMINED_CHARACTERS).trim();
  return shorten(secrets.reduce((masked, secret) => masked.replaceAll(secret, MASK), start));
}

function wordsOf(text: string, minLength: number): string[] {
  return text.split(/[^\p{L}\p{N}]/u).filter((word) => word.length >= minLength);
}
