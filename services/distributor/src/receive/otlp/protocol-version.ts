import { shorten } from "@hearth/errors";
import { invalidRequest } from "../../errors.ts";

/** Senders raise this version when they change the messages in a way that old servers misread. */
export const VERSION_HEADER = "otlp-profiles-development-version";

/**
 * Rejects an export whose version we cannot decode. Without the header, the version is 1, so a copy
 * for `-distributor.mirror.url` needs no header.
 *
 * @param version - the header's value. Repeated headers arrive joined by commas, and are rejected.
 * @throws {RejectedError} if the version is unsupported, malformed or repeated.
 */
export function checkProtocolVersion(version: string | string[] | null | undefined): void {
  if ((version ?? "1") === "1") return;
  throw invalidRequest(
    `the header OTLP-Profiles-Development-Version must be 1, and given once: got "${shorten(String(version))}"`,
    "update Hearth, or use an exporter that sends version 1",
  );
}
