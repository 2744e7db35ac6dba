/**
 * Returns the name under which a function is analyzed. It stays the same when the function moves
 * within its file, and differs between functions of the same name in different files.
 */
export function functionIdentity(name: string, file: string): string {
  if (/\.[cm]?[jt]sx?:/u.test(name) || name.startsWith("node:")) return name.replace(/:\d+$/u, "");
  if (file.endsWith(".py") && !name.includes(".py"))
    return `${file.replace(/^.*\/(?=site-packages\/)/u, "")}:${name}`;
  return name.replace(/(?:\.func\d+)+$/u, "").replace(/(?<=lambda\$\w+)\$\d+$/u, "");
}
