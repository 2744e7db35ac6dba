/*
 * Which package is a service's application is guessed from its stacks. One profile type, or a few
 * minutes of an incident, often show too little for that, and each would guess differently. So we
 * guess once per service, and give the result to every analysis.
 */
import type { Application } from "@hearth/analysis";
import { type Clock, ByteCache, scaledLimit } from "@hearth/runtime";

const CACHE_BYTES = 8 * 2 ** 20;
const ENTRY_BYTES = 200;
/** An older guess is renewed, since the service may have just started, or run other code now. */
const MAX_AGE_MS = 60_000;

interface Entry {
  readonly application: Application;
  /** The tenant's prefixes can rule a package out, so the guess holds only for these. */
  readonly prefixesKey: string;
  readonly sizeBytes: number;
  checkedMs: number;
}

/** Remembers the application of each service. */
export class ApplicationCache {
  readonly #tenants = new ByteCache<Map<string, Entry>>(scaledLimit(CACHE_BYTES));
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns a service's application, and calls `guess` if it is unknown or old.
   *
   * @param guess - gets the previous result. If it returns undefined, that result stays.
   */
  async of(
    { tenant, service, prefixesKey }: Record<"tenant" | "service" | "prefixesKey", string>,
    guess: (previous: Application | undefined) => Promise<Application | undefined>,
  ): Promise<Application | undefined> {
    const services = this.#tenants.get(tenant) ?? this.#store(tenant, new Map());
    const previous = services.get(service);
    const checkedMs = this.#clock.monotonicMs();
    if (previous?.prefixesKey === prefixesKey) {
      if (checkedMs - previous.checkedMs < MAX_AGE_MS) return previous.application;
      // The other requests of a page need not guess too.
      previous.checkedMs = checkedMs;
    }
    const application = await guess(previous?.application);
    // Requests that have guessed at the same time all use the first result.
    const current = services.get(service);
    if (!application || current !== previous) return current?.application;
    const sizeBytes = ENTRY_BYTES + 2 * JSON.stringify([service, prefixesKey, application]).length;
    services.set(service, { application, prefixesKey, sizeBytes, checkedMs });
    // A deletion may have dropped the tenant meanwhile.
    if (this.#tenants.peek(tenant) === services) this.#store(tenant, services);
    return application;
  }

  /** Returns the applications that are known already, by service. */
  known(tenant: string): Record<string, Application> {
    const services = this.#tenants.get(tenant) ?? [];
    return Object.fromEntries(Array.from(services, ([service, { application }]) => [service, application]));
  }

  forget(tenant: string): void {
    this.#tenants.delete(tenant);
  }

  #store(tenant: string, services: Map<string, Entry>): Map<string, Entry> {
    const sizeBytes = [...services.values()].reduce((sum, entry) => sum + entry.sizeBytes, 0);
    this.#tenants.set(tenant, services, sizeBytes);
    return services;
  }
}
