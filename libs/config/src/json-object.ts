/**
 * Returns whether `text` is a valid JSON object. Parse errors are deliberately discarded, because
 * their messages may quote a secret from the input.
 */
export function isJsonObject(text: string): boolean {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null && !Array.isArray(value);
  } catch {
    return false;
  }
}
