/** Attacks that are expensive to receive. */
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";

import { seededRandom } from "@hearth/runtime";

import { cpuProfile, flameGraphOf, ingestPath, times } from "../client.ts";
import type { Attacks } from "./attack.ts";

export const pushAttacks: Attacks = {
  "burst-memory": {
    tenant: "fleet",
    pauseMs: 45_000,
    prepare(client) {
      const noise = (i: number): string => createHash("sha256").update(String(i)).digest("hex");
      const nameOf = (i: number): string =>
        `com.example.shop.checkout.internal.generated.${noise(i)}.Handler$Lambda.apply`;
      const profile = cpuProfile(
        times(12_000, (i) => ({ stack: [i, i >> 3, i >> 6, 0].map(nameOf), values: [1_000] })),
      );
      return { strike: () => Promise.all(times(450, (i) => client.call(ingestPath(`agent-${i}`), profile))) };
    },
  },
  "ingest-gzip-main-thread": {
    tenant: "red",
    prepare(client) {
      const bomb = gzipSync(Buffer.alloc(250 << 20));
      const send = () => client.call(ingestPath("bomb"), bomb, { "content-encoding": "gzip" });
      return { strike: () => Promise.all(times(8, send)) };
    },
  },
  "json-passes-memory-limit": {
    tenant: "red",
    prepare(client) {
      const body = gzipSync(`{"nodes":[],"timeDeltas":[],"samples":[${"1,".repeat(31_000_000)}1]}`);
      return { strike: () => client.call(ingestPath("numbers", "cpuprofile"), body) };
    },
  },
  "hash-collisions": {
    tenant: "red",
    prepare(client) {
      const names = collidingNames(60_000);
      const profile = cpuProfile(
        times(600, (i) => ({ stack: names.slice(100 * i, 100 * i + 100), values: [1] })),
      );
      return {
        async strike() {
          await client.insist(ingestPath("collisions"), profile);
          await flameGraphOf(client, "collisions");
        },
      };
    },
  },
};

/**
 * Returns printable names of eight bytes that collide under MurmurHash3 without a secret seed. We
 * choose the first four bytes freely, and compute the others so that they cancel the hash's state.
 */
function collidingNames(count: number): string[] {
  const [first, second] = [0xcc_9e_2d_51, 0x1b_87_35_93];
  const [firstInverse, secondInverse] = [0xde_e1_3b_b1, 0x56_ed_30_9b];
  const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));
  const random = seededRandom(1);
  const bytes = Buffer.alloc(8);
  const names = new Set<string>();
  while (names.size < count) {
    for (let i = 0; i < 4; i++) bytes[i] = 33 + Math.floor(random.next() * 94);
    const scrambled = Math.imul(rotate(Math.imul(bytes.readInt32LE(0), first), 15), second);
    const state = Math.imul(rotate(bytes.length ^ scrambled, 13), 5) + 0xe6_54_6b_64;
    bytes.writeInt32LE(Math.imul(rotate(Math.imul(state, secondInverse), 17), firstInverse), 4);
    if (bytes.every((byte) => byte > 32 && byte < 127)) names.add(bytes.toString("latin1"));
  }
  return [...names];
}
