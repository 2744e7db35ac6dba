/** Attacks on what the server does by itself: scraping, indexing, rules and deletions. */
import { CPU, flameGraphOf, ingestPath, times } from "../client.ts";
import { fileWithSymbols, junkFile, nativeProfile, uploadFile } from "../debug-files.ts";
import { GOOD_TENANT } from "../good-tenant.ts";
import type { Attacks } from "./attack.ts";

const PROFILES = ["cpu", "memory", "goroutine", "block", "mutex"];

/** The value of `-scrape.max-targets`. It is low, so that a few pods can ask for more. */
export const MAX_TARGETS = 300;

export const backgroundAttacks: Attacks = {
  "target-floods-main-thread": {
    prepare(client, cluster) {
      const flood = Buffer.from("HTTP/1.1 102 \r\n\r\n".repeat(240_000));
      return {
        plant() {
          for (let i = 0; i < 16; i++)
            cluster.addPod({
              namespace: "red",
              name: `flood-${i}`,
              profiles: PROFILES,
              respond({ socket }) {
                client.note("scraped");
                socket?.end(flood);
              },
            });
        },
      };
    },
  },
  "scraper-room-of-others": {
    prepare: (client, cluster) => ({
      async plant() {
        // The flooding pods go first, or a scraper without fair shares would never call them.
        await client.pause(2_000);
        const onSent = (): void => client.note("discovered");
        for (let i = 0; i < MAX_TARGETS / PROFILES.length; i++)
          cluster.addPod({ namespace: "hoarder", name: `dead-${i}`, profiles: PROFILES, onSent });
      },
    }),
  },
  "pod-stops-discovery": {
    prepare(client, cluster) {
      const env = times(6, (i) => ({ name: `V${i}`, value: "<".repeat(100_000) }));
      const onSent = (): void => client.note("discovered");
      return { plant: () => cluster.addPod({ namespace: GOOD_TENANT, name: "large", env, onSent }) };
    },
  },
  "debug-file-holds-indexer": {
    tenant: "red",
    pauseMs: 120_000,
    prepare(client) {
      // Each argument repeats the previous one twice, so a name has 280 kB once it is demangled.
      const doubling = times(13, (i) => `S_I${`S${i.toString(36).toUpperCase()}_`.repeat(2)}E`).join("");
      const file = fileWithSymbols(
        times(20_000, (i) => `_Z6f${String(i).padStart(5, "0")}1pIiiE${doubling}`),
      );
      return {
        async strike(round) {
          for (let i = 0; i < 8; i++) await uploadFile(client, String(8 * round + i).padStart(40, "a"), file);
        },
      };
    },
  },
  "junk-replaces-debug-file": {
    tenant: "red",
    prepare(client) {
      const buildId = "cd34".repeat(10);
      return {
        async plant() {
          await client.insist(ingestPath("native"), nativeProfile(buildId));
          await uploadFile(client, buildId, fileWithSymbols(["work"]));
        },
        async strike() {
          await uploadFile(client, buildId, junkFile(), "another-name");
          await flameGraphOf(client, "native");
        },
      };
    },
  },
  "receiver-error-shown-to-tenant": {
    tenant: "red",
    prepare(client) {
      const rule = { metricName: "profiles_recorded_cpu", matchers: [`{__profile_type__="${CPU}"}`] };
      return {
        plant: () => client.insist("settings.v1.RecordingRulesService/UpsertRecordingRule", rule),
        async strike() {
          await client.call(ingestPath("recorded", "folded"), Buffer.from("main;work 1"));
          const { text } = await client.call("hearth.v1.RulerService/ListRuleStatuses", {});
          if (text.includes('"lastError"')) client.note("rule failed", text);
        },
      };
    },
  },
  "audit-target-padded": {
    tenant: "red",
    pauseMs: 60_000,
    prepare: (client) => ({
      strike: (round) =>
        client.call("hearth.deletion.v1.ProfileDeletionService/DeleteProfiles", {
          selector: `${" ".repeat(1_000)}{service_name="payroll-${round}"}`,
          reason: "a padded selector",
        }),
    }),
  },
};
