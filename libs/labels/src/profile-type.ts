import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote } from "./go-quote.ts";

/** Describes what a series measures, such as `process_cpu:cpu:nanoseconds:cpu:nanoseconds`. */
export interface ProfileType {
  /** Value of the label `__name__`. */
  readonly name: string;
  readonly sampleType: string;
  readonly sampleUnit: string;
  /** Empty, like `periodUnit`, if the profile has no period type. */
  readonly periodType: string;
  readonly periodUnit: string;
}

/**
 * Parses `<name>:<sample type>:<sample unit>:<period type>:<period unit>`. A sixth part is ignored.
 *
 * @throws {InvalidArgumentError} for any other number of parts.
 */
export function parseProfileType(id: string): ProfileType {
  const parts = id.split(":");
  if (parts.length !== 5 && parts.length !== 6) {
    throw new InvalidArgumentError(
      "profile-type selection must be of the form " +
        `<name>:<sample-type>:<sample-unit>:<period-type>:<period-unit>(:delta), got(${parts.length}): ${briefQuote(id)}`,
    );
  }
  const [name = "", sampleType = "", sampleUnit = "", periodType = "", periodUnit = ""] = parts;
  return { name, sampleType, sampleUnit, periodType, periodUnit };
}

/** The stored name of a sample type: `cpu-time` becomes `cpu_time`, the spelling of most agents. */
export function storedTypeName(type: string): string {
  return type.replaceAll("-", "_");
}

/**
 * Value of the label `__profile_type__`. Colons within a part become underscores, otherwise no
 * query could select the type.
 */
export function formatProfileType(type: ProfileType): string {
  const { name, sampleType, sampleUnit, periodType, periodUnit } = type;
  return `${part(name)}:${part(sampleType)}:${part(sampleUnit)}:${part(periodType)}:${part(periodUnit)}`;
}

function part(text: string): string {
  return text.includes(":") ? text.replaceAll(":", "_") : text;
}
