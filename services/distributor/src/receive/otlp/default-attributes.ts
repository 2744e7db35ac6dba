import type { Label } from "@hearth/labels";
import { invalidRequest } from "../../errors.ts";
import { parseApplicationName } from "../ingest/application-name.ts";

/** The limit on labels in `name`. Each label is added to every resource of an export. */
const MAX_LABELS = 30;

/**
 * Turns the `name` parameter of an OTLP/HTTP request into default resource attributes. The Java
 * agent and async-profiler send no resource at all, so the URL is the one place where their users
 * can name the service. The syntax is that of `/ingest`: `service{key=value}`.
 *
 * @throws {RejectedError} if the name is malformed or has too many labels.
 */
export function defaultAttributesOf(name: string | undefined): readonly Label[] {
  if (name === undefined) return [];
  const { service, tags } = parseApplicationName(name);
  if (tags.length > MAX_LABELS)
    throw invalidRequest(
      `name has ${tags.length} labels, and the limit is ${MAX_LABELS}`,
      "send fewer labels",
    );
  const tagged = tags.find((tag) => tag.name === "service_name" && tag.value !== "");
  return [{ name: "service.name", value: tagged?.value ?? service }, ...tags];
}
