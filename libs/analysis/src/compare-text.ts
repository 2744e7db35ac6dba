/** Orders strings by code units. Unlike `localeCompare`, the order is the same everywhere. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
