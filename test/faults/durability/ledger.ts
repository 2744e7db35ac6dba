/**
 * Records which profiles were sent and acknowledged, and compares them with query results.
 *
 * A service's profiles are timestamped one second apart, so each point in its time series
 * corresponds to exactly one profile. We know the value of every profile (see `valueOf`), so the
 * point reveals whether that profile was stored once, twice or not at all.
 */

/** Identifies a test profile by its service name and timestamp. */
export interface ProfileKey {
  readonly service: string;
  /**
   * The profile's timestamp, in seconds since the run's base time. Each service's first profile is
   * at second 1.
   */
  readonly second: number;
}

/** The time series of one service, as a map from each second to the total value at that second. */
export type Points = ReadonlyMap<number, number>;

export class Ledger {
  readonly #sent = new Map<string, Map<number, "sent" | "acknowledged">>();
  #acknowledged = 0;

  /** Allocates the key for a service's next profile, and records the profile as sent. */
  send(service: string): ProfileKey {
    const seconds = this.#sent.get(service) ?? new Map<number, "sent">();
    this.#sent.set(service, seconds);
    const second = seconds.size + 1;
    seconds.set(second, "sent");
    return { service, second };
  }

  /** Marks a profile as acknowledged. Does nothing if it is already marked. */
  acknowledge({ service, second }: ProfileKey): void {
    if (this.#sent.get(service)?.get(second) === "acknowledged") return;
    this.#sent.get(service)?.set(second, "acknowledged");
    this.#acknowledged++;
  }

  get acknowledgedCount(): number {
    return this.#acknowledged;
  }

  get services(): string[] {
    return [...this.#sent.keys()].sort();
  }

  /**
   * Returns the timestamp ({@link ProfileKey.second}) of the last profile sent for a service, or 0
   * if no profile has been sent.
   */
  lastSecond(service: string): number {
    return this.#sent.get(service)?.size ?? 0;
  }

  profiles(state: "sent" | "acknowledged"): ProfileKey[] {
    return this.services.flatMap((service) =>
      [...(this.#sent.get(service) ?? [])]
        .filter(([, actual]) => actual === state)
        .map(([second]) => ({ service, second })),
    );
  }

  /**
   * Compares a service's time series with the ledger. An unacknowledged profile may be missing, but
   * no profile may be duplicated.
   *
   * @param options - set `isIncomplete` if the server warned about missing data. Acknowledged
   *   profiles are then allowed to be missing too.
   * @returns a description of each incorrect point.
   */
  check(service: string, points: Points, { isIncomplete } = { isIncomplete: false }): string[] {
    const states = this.#sent.get(service) ?? new Map<number, "sent" | "acknowledged">();
    const offenses = [...states].flatMap(([second, state]) => {
      const sum = points.get(second) ?? 0;
      const value = valueOf({ service, second });
      if (sum === value || (sum === 0 && (state === "sent" || isIncomplete))) return [];
      const what = sum === 0 ? "is lost" : `has ${sum} instead of ${value}`;
      return [`${state} profile ${what}: service=${service} second=${second}`];
    });
    const foreign = [...points.keys()].filter((second) => !states.has(second));
    return [
      ...offenses,
      ...foreign.map((second) => `profile was never sent: service=${service} second=${second}`),
    ];
  }
}

/**
 * Returns the sample value for a profile. Values range from 1000 to 1999, so the sum of two
 * profiles can never be mistaken for a single profile.
 */
export function valueOf({ service, second }: ProfileKey): number {
  let hash = second;
  for (const letter of service) hash = Math.imul(hash, 31) + letter.codePointAt(0)!;
  return 1000 + ((Math.imul(hash, 0x9e3779b1) >>> 16) % 1000);
}
