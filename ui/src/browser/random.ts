/** Returns a string that nobody can guess. Unlike `randomUUID`, this also works without HTTPS. */
export function randomToken(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join("-");
}
