import { seededRandom, systemClock, type Random } from "@hearth/runtime";

import type { Instance } from "./instance.ts";
import type { Run } from "./plan.ts";
import { pick, type Request, type Service } from "./service.ts";

/** The mean rate of a run, and the rate within a run, both differ by up to this fraction. */
const SWING = 0.25;

type Load = Pick<Service, "endpoints" | "requestsPerSecond" | "warmUpRequests">;

/** Decides which requests an instance gets, and when. Equal arguments give equal traffic. */
export class Traffic {
  readonly #random: Random;
  readonly #service: Load;
  /** Holds each endpoint as many times as its weight says. */
  readonly #endpoints: Service["endpoints"];
  readonly #meanRate: number;
  readonly #periodMs: number;
  readonly #phase: number;

  constructor(service: Load, run: Pick<Run, "seed" | "trafficFactors" | "loadFactor">, podIndex: number) {
    this.#service = service;
    this.#endpoints = service.endpoints.flatMap((endpoint) =>
      Array.from({ length: endpoint.weight * (run.trafficFactors?.[endpoint.name] ?? 1) }, () => endpoint),
    );
    const usualWeight = service.endpoints.reduce((sum, { weight }) => sum + weight, 0);
    // The instances of a run share the shape of the load, but get different requests.
    const shape = seededRandom(run.seed);
    const level = run.loadFactor ?? 1 + SWING * (2 * shape.next() - 1);
    this.#meanRate = (service.requestsPerSecond * level * this.#endpoints.length) / usualWeight;
    this.#periodMs = 60_000 + 120_000 * shape.next();
    this.#phase = shape.next();
    this.#random = seededRandom(run.seed + 1 + podIndex);
  }

  /** Sends the service's warm-up requests, each as soon as the previous one has completed. */
  async warmUp(instance: Instance, signal: AbortSignal): Promise<void> {
    for (let sent = 0; sent < this.#service.warmUpRequests; sent++) {
      signal.throwIfAborted();
      await instance.send(this.#nextRequest());
    }
  }

  /** Sends requests at random times, without waiting for responses, as independent users would. */
  async send(instance: Instance, durationMs: number, signal: AbortSignal): Promise<void> {
    const startMs = systemClock.monotonicMs();
    const failure = new AbortController();
    const stop = AbortSignal.any([signal, failure.signal]);
    const responses: Promise<void>[] = [];
    for (let atMs = 0; atMs < durationMs; atMs += this.#nextGapMs(atMs)) {
      await systemClock.sleep(Math.max(0, startMs + atMs - systemClock.monotonicMs()), stop);
      responses.push(instance.send(this.#nextRequest()).catch((error: unknown) => failure.abort(error)));
    }
    await Promise.all(responses);
    stop.throwIfAborted();
  }

  #nextRequest(): Request {
    return pick(this.#endpoints, this.#random).request(this.#random);
  }

  #nextGapMs(atMs: number): number {
    const rate = this.#meanRate * (1 + SWING * Math.sin(2 * Math.PI * (atMs / this.#periodMs + this.#phase)));
    return (-1000 * Math.log(1 - this.#random.next())) / rate;
  }
}
