import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote } from "./go-quote.ts";

/** Describes what a series measures, such as `process_cpu:cpu:nanoseconds:cpu:nanoseconds`. */
export interface ProfileType {
  /** Value of the label `__name__`. */
  readonly name: string;
  readonly sampleType: string;
  readonly sampleUnit: string;
  /**
   * The type of the sampling period, such as `cpu`. If the profile has no period type, both this
   * field and `periodUnit` are empty.
   */
  readonly periodType: string;
  readonly periodUnit: string;
}

/**
 * Parses a profile type of the form `<name>:<sample type>:<sample unit>:<period type>:<period
 * unit>`. An optional sixth part is accepted and ignored.
 *
 * @throws {InvalidArgumentError} if the string does not have five or six parts.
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

/**
 * Normalizes the name of a sample type for storage by replacing hyphens with underscores. For
 * example, `cpu-time` becomes `cpu_time`, which is how most agents spell it.
 */
export function storedTypeName(type: string): string {
  return type.replaceAll("-", "_");
}

/**
 * Formats a profile type as the value of the `__profile_type__` label. Colons inside a component
 * are replaced with underscores. Otherwise, queries would mistake those colons for separators and
 * could never select the type.
 */
export function formatProfileType(type: ProfileType): string {
  const { name, sampleType, sampleUnit, periodType, periodUnit } = type;
  return `${part(name)}:${part(sampleType)}:${part(sampleUnit)}:${part(periodType)}:${part(periodUnit)}`;
}

function part(text: string): string {
  return text.includes(":") ? text.replaceAll(":", "_") : text;
}
