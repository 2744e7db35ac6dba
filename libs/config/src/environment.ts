import type { Setting } from "./setting.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const VARIABLE = /\$\{([A-Za-z_]\w*)(?::-((?:(?!\$\{)[^}])*))?\}/gu;
/**
 * Everything that looks like a reference to a variable. This includes forms that only other
 * programs replace: `${NAME:default}`, `${NAME-default}`, and the `$(NAME)` of Kubernetes.
 */
const REFERENCE = /\$\{([A-Za-z_]\w*)(?:[-:=?+](?:(?!\$\{)[^}])*)?\}|\$\(([A-Za-z_]\w*)\)/u;

export interface Reference {
  /** The reference as it was written. Its default may be a secret, so messages don't show it. */
  readonly text: string;
  /** The reference without its default. */
  readonly withoutDefault: string;
}

/**
 * Implements `-config.expand-env` by replacing `${NAME}` and `${NAME:-default}` with the values of
 * environment variables. An unset variable with no default expands to an empty string. `$1`, `${1}`
 * and a lone `$` are left unchanged, because relabeling rules use them.
 */
export function expandVariables(text: string, env: Environment): string {
  return text.replaceAll(
    VARIABLE,
    (_, name: string, fallback: string | undefined) => (env[name] ?? "") || (fallback ?? ""),
  );
}

/** Returns the variables that a YAML file uses without a default, and that are not set. */
export function unsetVariables(text: string, env: Environment): string[] {
  const names = [...withoutComments(text).matchAll(VARIABLE)]
    .filter(([, name = "", fallback]) => env[name] === undefined && fallback === undefined)
    .map(([, name = ""]) => name);
  return [...new Set(names)];
}

/** Returns the first reference to a variable, such as `${NAME}`, outside a YAML file's comments. */
export function referenceInFile(text: string): Reference | undefined {
  return referenceIn(withoutComments(text));
}

/**
 * Returns the first reference to a variable in the value of a setting. Structured settings are
 * exempt, because `${name}` is a named group in a relabeling rule.
 */
export function referenceInValue({ kind }: Setting<unknown>, value: unknown): Reference | undefined {
  if (kind.name === "yaml") return undefined;
  const texts = [value].flat().filter((item) => typeof item === "string");
  return referenceIn(texts.join(","));
}

function referenceIn(text: string): Reference | undefined {
  const match = REFERENCE.exec(text);
  return match
    ? { text: match[0], withoutDefault: match[1] === undefined ? match[0] : `\${${match[1]}}` }
    : undefined;
}

function withoutComments(text: string): string {
  return text.replaceAll(/(?:^|\s)#.*$/gmu, "");
}

/**
 * Matches suffixes such as `_SERVICE_HOST`, `_SERVICE_PORT_HTTP` and `_PORT_9095_TCP_ADDR`.
 * Kubernetes generates environment variables with these suffixes for each service.
 */
const LINK =
  /_(?:SERVICE_HOST|SERVICE_PORT(?:_[A-Z0-9_]{1,63})?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?)$/u;

/**
 * Returns whether an environment variable was injected by Kubernetes rather than meant as a
 * setting. Kubernetes passes service addresses to every container, so services named `hearth` or
 * `hearth-…` produce variables such as `HEARTH_SERVICE_HOST` and
 * `HEARTH_METASTORE_PORT_9095_TCP_ADDR`.
 *
 * A name that ends in `_PORT` could also be a misspelled setting, so for those names we also
 * require a value such as `tcp://…`.
 */
export function isServiceLink(name: string, value: string): boolean {
  return LINK.test(name) || (name.endsWith("_PORT") && /^(?:tcp|udp|sctp):\/\//u.test(value));
}
