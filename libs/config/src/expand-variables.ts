const VARIABLE = /\$\{([A-Za-z_]\w*)(?::-([^}]*))?\}/gu;

/**
 * Implements `-config.expand-env` by replacing `${NAME}` and `${NAME:-default}` with the values of
 * environment variables. An unset variable with no default expands to an empty string. `$1`, `${1}`
 * and a lone `$` are left unchanged, because relabeling rules use them.
 */
export function expandVariables(text: string, env: Readonly<Record<string, string | undefined>>): string {
  return text.replaceAll(
    VARIABLE,
    (_, name: string, fallback: string | undefined) => (env[name] ?? "") || (fallback ?? ""),
  );
}

/**
 * Returns the first variable reference in a YAML file, skipping comments. It recognizes the same
 * references as {@link expandVariables}.
 */
export function findVariable(text: string): string | undefined {
  const withoutComments = text.replaceAll(/(?:^|\s)#.*$/gmu, "");
  return withoutComments.match(VARIABLE)?.[0];
}
