// The shop's services and what happens to them: releases, spikes and changes in load. Times are in
// minutes relative to the start of the demo, so the story is the same at any time of day.

export type Language = "go" | "java" | "node" | "python" | "rust";

export interface Service {
  readonly name: string;
  readonly language: Language;
  readonly namespace: string;
  /** The CPU usage of all pods together, at average load. */
  readonly cores: number;
  readonly version: string;
  /** The default is 2. */
  readonly podCount?: number;
  /**
   * A new release. `minutes[i]` is the minute at which pod `i` gets the release. Pods without an
   * entry keep the old release.
   */
  readonly rollout?: { readonly version: string; readonly minutes: readonly number[] };
  /** The Go module that the new release upgrades. The shop's own code then stays as it was. */
  readonly upgrade?: { readonly module: string; readonly from: string; readonly to: string };
  /** A factor that applies to this service on top of the daily load curve. */
  readonly loadAt?: (minute: number) => number;
  /**
   * A leak in the new release. `name` is the function that allocates the memory, and `perHour` is
   * the growth as a fraction of the old live heap.
   */
  readonly leak?: { readonly name: string; readonly perHour: number };
  /** For some minutes, the function `name` does `factor` times its usual work in one pod. */
  readonly incident?: {
    readonly pod: number;
    readonly name: string;
    readonly factor: number;
    readonly minutes: readonly [start: number, end: number];
  };
  /** Maps handlers to the names of their spans. Samples below a handler get span labels. */
  readonly endpoints?: Readonly<Record<string, string>>;
}

export const SERVICES: readonly Service[] = [
  {
    name: "checkout",
    language: "go",
    namespace: "shop",
    cores: 2.4,
    version: "2.13.2",
    podCount: 6,
    // Release 2.14.0 compiles a regular expression on every call. One region keeps the old release.
    rollout: { version: "2.14.0", minutes: [-136, -126, -116, -110] },
  },
  {
    name: "search",
    language: "java",
    namespace: "discovery",
    cores: 5.4,
    version: "8.31",
    // A new cache in front of the service takes away a fifth of the requests.
    loadAt: (minute) => (minute > -100 ? 0.8 : 1),
  },
  {
    name: "notifications",
    language: "node",
    namespace: "engage",
    cores: 0.35,
    version: "1.17.4",
    // A marketing campaign causes a short spike.
    loadAt: (minute) => (minute > -50 && minute <= -38 ? 3.1 : 1),
  },
  {
    name: "recommendations",
    language: "python",
    namespace: "discovery",
    cores: 4.3,
    version: "0.48",
    // A batch job runs for about ten minutes every hour and a half.
    loadAt: (minute) => (wave(minute + 70, 90) > 0.94 ? 1.8 : 1),
  },
  {
    name: "cart",
    language: "go",
    namespace: "shop",
    cores: 0.7,
    version: "3.0.7",
    // Release 3.1.0 is harmless.
    rollout: { version: "3.1.0", minutes: [-258, -234] },
    endpoints: {
      "shop/cart/internal/store.(*Carts).Get": "cart.v1.Carts/Get",
      "shop/cart/internal/store.(*Carts).Put": "cart.v1.Carts/Put",
      "shop/cart/internal/merge.Guest": "cart.v1.Carts/Merge",
    },
  },
  {
    name: "image-resizer",
    language: "rust",
    namespace: "media",
    cores: 2,
    version: "0.9.2",
    loadAt: (minute) => 1 + 0.1 * wave(minute, 84),
  },
  {
    name: "storefront",
    language: "node",
    namespace: "web",
    cores: 3.3,
    version: "12.3.0",
    // Release 12.4.0 is harmless, but a sale brings 40% more requests just as it arrives.
    rollout: { version: "12.4.0", minutes: [-74, -72] },
    loadAt: (minute) => (minute > -73 ? 1.4 : 1),
  },
  {
    name: "gateway",
    language: "go",
    namespace: "platform",
    cores: 1.6,
    version: "1.92.0",
    podCount: 6,
    // One client floods a pod with tokens, whose signatures must all be verified.
    incident: { pod: 4, name: "shop/platform/auth.(*Middleware).Verify", factor: 25, minutes: [-32, -24] },
  },
  { name: "inventory", language: "java", namespace: "supply", cores: 1.3, version: "4.9.3" },
  {
    name: "payments",
    language: "go",
    namespace: "money",
    cores: 0.95,
    version: "5.4.1",
    // Release 5.5.0 never forgets an idempotency key.
    rollout: { version: "5.5.0", minutes: [-152, -150] },
    leak: { name: "shop/payments/internal/idempotency.(*Keys).Remember", perHour: 0.6 },
  },
  {
    name: "ledger",
    language: "go",
    namespace: "money",
    cores: 0.45,
    version: "1.6.0",
    // Release 1.6.1 only upgrades a library, which now searches a list for each amount it formats.
    rollout: { version: "1.6.1", minutes: [-92, -90] },
    upgrade: { module: "github.com/tallyworks/money", from: "1.8.2", to: "1.9.0" },
  },
];

/** A cosine wave that peaks at minute 0. */
export function wave(minute: number, periodMinutes: number): number {
  return Math.cos((2 * Math.PI * minute) / periodMinutes);
}
