import type { RowSketch } from "@hearth/testing";

const START = 1_772_445_600_000;

/**
 * The rows stored in the golden blocks, by tenant. Together they exercise every feature of the
 * format.
 */
export const goldenRows: Readonly<Record<string, readonly RowSketch[]>> = {
  acme: [
    {
      labels: {
        __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
        service_name: "shop",
        pod: "a",
      },
      timeMs: START,
      timeRestNanos: 999_999,
      id: 1,
      samples: [
        ["main", 10_000_000n],
        ["main;work", 30_000_000n, 7],
        ["main;work+inlined;leaf", 2n ** 62n, 255],
      ],
    },
    {
      labels: {
        __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
        service_name: "shop",
        pod: "b",
      },
      timeMs: START + 15_000,
      timeRestNanos: 0,
      id: 2,
      samples: [
        ["main;0x7f01", 1n],
        ["日本;語;𝒻", 2n ** 53n + 1n],
      ],
    },
    {
      labels: {
        __profile_type__: "process_cpu:samples:count:cpu:nanoseconds",
        service_name: "shop",
        pod: "a",
      },
      timeMs: START,
      timeRestNanos: 999_999,
      id: 1,
      samples: [["main;work", 3n]],
    },
  ],
  "other-tenant": [
    {
      labels: { service_name: "shop" },
      timeMs: START + 86_400_000,
      timeRestNanos: 1,
      id: 200,
      samples: [["idle", 5n]],
    },
  ],
};

/** Two pods send four minutes of profiles. Each has 64,000 in `main`, and 7 without frames. */
export const evenRows: readonly RowSketch[] = Array.from({ length: 32 }, (_, id) =>
  pastDayRow(id < 16 ? "a" : "b", 15 * (id % 16), id, [
    ["", 7n],
    ...Array.from({ length: 64 }, (_, i) => [`main;${i < 16 ? "a" : "b"};f${10 + i}`, 1000n] as const),
  ]),
);

/** The golden rows are repeated three times here, so that their sums exceed 64 bits. */
export const repeatedRows: Readonly<Record<string, readonly RowSketch[]>> = {
  acme: goldenRows["acme"]!.flatMap((row) =>
    [0, 1, 2].map((again) => ({ ...row, timeMs: row.timeMs + again * 60_000, id: row.id + again * 10 })),
  ),
};

/**
 * Rows that exercise sample sharing, with one CPU profile per pod. The two sample types of each CPU
 * profile have the same stack traces, and their values differ only by a constant factor.
 */
export const sharedRows: Readonly<Record<string, readonly RowSketch[]>> = {
  acme: [
    // These two rows cannot share their values, because the values are not proportional and the
    // largest value exceeds 2^52.
    heapRow("alloc_objects:count", [3n, 5n, 1n]),
    heapRow("alloc_space:bytes", [96n, 40n, 2n ** 60n]),
    ...["a", "b", "c"].map((pod, number) => cpuRow("cpu:nanoseconds", { pod, number, unit: 10_000_000n })),
    ...["a", "b", "c"].map((pod, number) => cpuRow("samples:count", { pod, number, unit: 1n })),
  ],
};

function cpuRow(
  type: string,
  { pod, number, unit }: { pod: string; number: number; unit: bigint },
): RowSketch {
  return {
    labels: { __profile_type__: `process_cpu:${type}:cpu:nanoseconds`, service_name: "shop", pod },
    timeMs: START + number * 15_000,
    timeRestNanos: number,
    id: 40 + number,
    samples: [
      ["main", 2n * unit],
      ["main;work", BigInt(3 + number) * unit, 7],
      ["main;work+inlined;leaf", 6n * unit, 9],
    ],
  };
}

function heapRow(type: string, [main, work, leaf]: readonly [bigint, bigint, bigint]): RowSketch {
  return {
    labels: { __profile_type__: `memory:${type}:space:bytes`, service_name: "shop", pod: "a" },
    timeMs: START + 60_000,
    timeRestNanos: 0,
    id: 50,
    samples: [
      ["main", main],
      ["main;work", work],
      ["main;work;0x7f01", leaf],
    ],
  };
}

/** The input rows from which the golden daily and downsampled blocks were built. */
export const pastDaySources: readonly RowSketch[] = [
  pastDayRow("a", 0, 1, [
    ["main", 10n],
    ["main;work", 30n, 7],
    ["main;work", 20n],
  ]),
  pastDayRow("a", 60, 2, [["main;work", 2n ** 61n, 255]]),
  pastDayRow("a", 360, 3, [
    ["main", 5n, 9],
    ["日本;語", 2n ** 53n],
  ]),
  pastDayRow("b", 15, 4, [["main;0x7f01", 1n]]),
];

/** The expected rows in the daily block, which stores its input rows without summing them. */
export const dailyRows: Readonly<Record<string, readonly RowSketch[]>> = { acme: pastDaySources };

/**
 * The expected rows in the 5-minute block. The IDs of summed rows were copied from the golden
 * block.
 */
export const fiveMinuteRows: Readonly<Record<string, readonly RowSketch[]>> = {
  acme: [
    pastDayRow("a", 60, 14, [
      ["main", 10n],
      ["main;work", 2n ** 61n + 50n],
    ]),
    pastDayRow("a", 360, 3, [
      ["main", 5n],
      ["日本;語", 2n ** 53n],
    ]),
    pastDayRow("b", 15, 4, [["main;0x7f01", 1n]]),
  ],
};

/** The expected rows in the 1-hour block, which is built from the 5-minute block. */
export const oneHourRows: Readonly<Record<string, readonly RowSketch[]>> = {
  acme: [
    pastDayRow("a", 360, 174, [
      ["main", 15n],
      ["main;work", 2n ** 61n + 50n],
      ["日本;語", 2n ** 53n],
    ]),
    pastDayRow("b", 15, 4, [["main;0x7f01", 1n]]),
  ],
};

function pastDayRow(pod: string, seconds: number, id: number, samples: RowSketch["samples"]): RowSketch {
  return {
    labels: { __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", service_name: "shop", pod },
    timeMs: START + seconds * 1000,
    timeRestNanos: seconds,
    id,
    samples,
  };
}

/** These rows have an endpoint and an idle part. */
export const placedRows: readonly RowSketch[] = evenRows.map((row) => ({
  ...row,
  labels: { ...row.labels, route: "/pay" },
  idle: 7,
}));
