import { formatBytes, formatNumber, type Format } from "@hearth/reports/text/numbers";
import type { ProfileType } from "@hearth/reports/text/profile-types";

/** Returns the format for the amounts of `ListTopFunctions`, with their unit. */
export function amountFormat(unit: string, type: ProfileType): Format {
  if (unit === "cores") return (amount) => `${formatNumber(amount)} cores`;
  return unit === "bytes" ? formatBytes : type.formatLevel;
}

/** Formats money, without cents from 100 on. The currency need not be an ISO code. */
export function formatMoney(value: number, currency: string): string {
  const digits = value < 99.995 ? 2 : 0;
  const number = value.toLocaleString("en", { minimumFractionDigits: digits, maximumFractionDigits: digits });
  return `${number} ${currency}`.trimEnd();
}
