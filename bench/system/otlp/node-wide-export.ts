import { seededRandom } from "@hearth/runtime";
import { ProtoWriter } from "@hearth/testing";

export const PROFILES = 1000;
export const RESOURCES = 60;
const STACKS = 800;
const FILES = 90;
const LOCATIONS = 1500;
const PERIOD_NANOS = 50_000_000;
/** The tag of `time_unix_nano`: field 3, a fixed 64-bit number. */
const TIME_TAG = 0x19;
const STRINGS = ["", "samples", "count", "cpu", "nanoseconds", "libc.so.6"];

/**
 * Generates an export like those of a profiler that covers a whole machine: many small profiles
 * from different processes, which share one dictionary.
 */
export function nodeWideExport(seed: number, timeMs: number): { body: Uint8Array; cpuNanos: number } {
  let timeNanos = BigInt(timeMs) * 1_000_000n;
  let cpuNanos = 0;
  const random = seededRandom(seed);
  const below = (bound: number): number => Math.floor(random.next() * bound);
  const profile = (out: ProtoWriter): ProtoWriter => {
    out.message(1, (type) => type.number(1, 1).number(2, 2));
    for (let count = 1 + below(6); count > 0; count--) {
      const value = 1 + below(9);
      cpuNanos += value * PERIOD_NANOS;
      out.message(2, (sample) => sample.number(1, 1 + below(STACKS)).packed(4, [value]));
    }
    return out
      .varint(TIME_TAG)
      .raw(new Uint8Array(BigUint64Array.of(timeNanos++).buffer))
      .number(4, 5_000_000_000)
      .message(5, (type) => type.number(1, 3).number(2, 4))
      .number(6, PERIOD_NANOS);
  };
  const out = new ProtoWriter();
  for (let resource = 0; resource < RESOURCES; resource++) {
    out.message(1, (message) => {
      message.message(1, (attributes) => {
        const labels = {
          "service.name": `service-${resource}`,
          "k8s.pod.name": `pod-${resource}`,
          "host.name": "node",
        };
        for (const [key, value] of Object.entries(labels)) {
          attributes.message(1, (pair) => pair.string(1, key).message(2, (any) => any.string(1, value)));
        }
      });
      message.message(2, (scope) => {
        for (let i = resource; i < PROFILES; i += RESOURCES) scope.message(2, profile);
      });
    });
  }
  return { body: out.message(2, (message) => writeDictionary(message, below)).finish(), cpuNanos };
}

function writeDictionary(out: ProtoWriter, below: (bound: number) => number): void {
  const empty = (entry: ProtoWriter): ProtoWriter => entry;
  out.message(1, empty).message(1, (mapping) => mapping.number(1, 0x1000).number(2, 0x90_0000).number(4, 5));
  out.message(2, empty).message(3, empty);
  for (const text of STRINGS) out.string(5, text);
  for (let i = 0; i < FILES; i++) out.string(5, `src/file_${i}.c`);
  for (let i = 1; i <= LOCATIONS; i++) {
    out.message(2, (location) =>
      location
        .number(1, 1)
        .number(2, 0x1000 + i * 16)
        .message(3, (line) => line.number(1, i).number(2, 1 + (i % 900))),
    );
    const name = STRINGS.length + FILES + i - 1;
    out.message(3, (fn) => fn.number(1, name).number(3, STRINGS.length + (i % FILES)));
    out.string(5, `native_function_${i}`);
  }
  out.message(4, empty).message(6, empty).message(7, empty);
  for (let i = 0; i < STACKS; i++) {
    out.message(7, (stack) =>
      stack.packed(
        1,
        Array.from({ length: 10 + below(30) }, () => 1 + below(LOCATIONS)),
      ),
    );
  }
}
