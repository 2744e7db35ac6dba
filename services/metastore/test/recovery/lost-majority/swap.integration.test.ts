import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";

import {
  beginSwap,
  finishSwap,
  planSwap,
  type FolderNames,
} from "../../../src/recovery/lost-majority/swap.ts";
import { FaultyDirectory, turns } from "@hearth/raft-node/testing";

const moveLog = { folder: "raft", from: "log", to: "log.before-recovery-1" };
const moveOld = { folder: "snapshots", from: "snapshots", to: "snapshots.before-recovery-1" };
const moveNew = { folder: "snapshots", from: "snapshots.recovering", to: "snapshots" };

describe("the remaining renames", () => {
  it.each<{ name: string; names: FolderNames; want: unknown[] }>([
    {
      name: "all of them at first",
      names: { raft: ["log"], snapshots: ["snapshots", "snapshots.recovering"] },
      want: [moveLog, moveOld, moveNew],
    },
    {
      name: "the log has been set aside",
      names: { raft: ["log.before-recovery-1"], snapshots: ["snapshots", "snapshots.recovering"] },
      want: [moveOld, moveNew],
    },
    {
      name: "the old snapshots have been set aside",
      names: {
        raft: ["log.before-recovery-1"],
        snapshots: ["snapshots.before-recovery-1", "snapshots.recovering"],
      },
      want: [moveNew],
    },
    {
      name: "a refused start created an empty log and an empty folder",
      names: {
        raft: ["log", "log.before-recovery-1"],
        snapshots: ["snapshots", "snapshots.before-recovery-1", "snapshots.recovering"],
      },
      want: [moveNew],
    },
    {
      name: "the new snapshots are in place, and there were no old ones",
      names: { raft: ["log.before-recovery-1"], snapshots: ["snapshots"] },
      want: [],
    },
    {
      name: "files set aside by another recovery are ignored",
      names: {
        raft: ["log", "log.before-recovery-0"],
        snapshots: ["snapshots", "snapshots.before-recovery-0", "snapshots.recovering"],
      },
      want: [moveLog, moveOld, moveNew],
    },
  ])("$name", ({ names, want }) => {
    expect(planSwap(names, 1)).toEqual(want);
  });
});

const isThere = async (): Promise<void> => {};

/**
 * Two simulated disks that lose unsynced changes in a crash. The swap only renames directories and
 * never looks inside them, so each directory is represented by a plain file.
 */
class Disks {
  readonly raft: FaultyDirectory;
  readonly snapshots: FaultyDirectory;

  static async before(seed: number): Promise<Disks> {
    const disks = new Disks(seed);
    await write(disks.raft, { log: "old", "hard-state": "old", "hard-state.built": "new" });
    await write(disks.snapshots, { snapshots: "old", "snapshots.recovering": "new" });
    return disks;
  }

  private constructor(seed: number) {
    this.raft = new FaultyDirectory(seededRandom(seed));
    this.snapshots = new FaultyDirectory(seededRandom(seed + 1));
  }

  async swap(): Promise<void> {
    const folders = { raft: this.raft.open(), snapshots: this.snapshots.open() };
    await beginSwap(folders);
    await finishSwap(folders, 1, isThere);
  }

  async finish(): Promise<void> {
    await finishSwap({ raft: this.raft.open(), snapshots: this.snapshots.open() }, 1, isThere);
  }

  crash(): void {
    this.raft.crash();
    this.snapshots.crash();
  }

  /**
   * Returns what a node would find on disk if it started now: the old files, an unfinished swap or
   * the new files.
   */
  state(): "old" | "unfinished" | "new" {
    if (this.raft.names().includes("hard-state.recovering")) return "unfinished";
    return this.text(this.raft, "hard-state") === "old" ? "old" : "new";
  }

  text(directory: FaultyDirectory, name: string): string | undefined {
    const content = directory.content(name);
    return content && new TextDecoder().decode(content);
  }

  /** Returns the contents ("old" or "new") of every file on both disks, keyed by file name. */
  all(): Record<string, string | undefined> {
    const disks = [this.raft, this.snapshots];
    const found = disks.flatMap((disk) => disk.names().map((name) => [name, this.text(disk, name)] as const));
    return Object.fromEntries(found);
  }
}

async function write(disk: FaultyDirectory, files: Record<string, string>): Promise<void> {
  const directory = disk.open();
  for (const [name, text] of Object.entries(files)) {
    const file = await directory.create(name);
    await file.writeAt(0, new TextEncoder().encode(text));
    await file.sync();
  }
  await directory.sync();
}

const BEFORE = {
  log: "old",
  "hard-state": "old",
  "hard-state.built": "new",
  snapshots: "old",
  "snapshots.recovering": "new",
};
const AFTER = {
  "log.before-recovery-1": "old",
  "hard-state": "new",
  "snapshots.before-recovery-1": "old",
  snapshots: "new",
};

describe("a swap", () => {
  it("leaves the old state, the new one, or one that can be completed, after a power failure at any point", async () => {
    const counts = { old: 0, unfinished: 0, new: 0 };
    for (let seed = 0; seed < 20; seed++) {
      for (let moment = 0; moment < 120; moment++) {
        const disks = await Disks.before(seed);
        void disks.swap();
        await turns(moment);
        disks.crash();
        const state = disks.state();
        counts[state]++;
        // A hard state file must exist no matter when the crash happened. Otherwise the node could
        // mistake itself for a new node at startup.
        expect(disks.raft.names()).toContain("hard-state");
        if (state === "unfinished") await disks.finish();
        expect({ seed, moment, ...disks.all() }).toEqual({
          seed,
          moment,
          ...(state === "old" ? BEFORE : AFTER),
        });
      }
    }
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(50);
  });

  it("can be completed even if completing it was interrupted", async () => {
    for (let moment = 0; moment < 120; moment++) {
      const disks = await Disks.before(moment);
      await beginSwap({ raft: disks.raft.open(), snapshots: disks.snapshots.open() });
      for (const _attempt of [1, 2]) {
        if (disks.state() !== "unfinished") break;
        void disks.finish();
        await turns(moment);
        disks.crash();
      }
      if (disks.state() === "unfinished") await disks.finish();
      expect(disks.all()).toEqual(AFTER);
    }
  });
});
