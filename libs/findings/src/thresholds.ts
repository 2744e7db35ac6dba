/*
 * The numbers that decide a verdict, such as "slower" or "leak", in the order of the method's three
 * steps. Limits that only bound the work stay beside their code. docs/internals/finding-method.md
 * shows them in use.
 *
 * Side A is the older of the two selections that are compared, and side B the newer. A cost center
 * is a piece of code that is tested, usually an own function (one of the application) with the
 * library code that it calls. Its gain is what it costs more for the same work, and `z` is a change
 * in standard errors. The load is B's work divided by A's. We estimate it from the unchanged code:
 * the cost centers that kept their proportions.
 */
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

// Step 1: choose comparable sides.

/** A side of this length is enough for a verdict. By then, most programs have warmed up. */
export const MIN_SIDE_MS = 10 * MINUTE_MS;

/**
 * A shorter side is enough for an early verdict if it reaches all three of these minimums. Ten
 * CPU-seconds are 1,000 samples, whose error is less than half of the noise floor. Eight instances
 * reach their 30 minutes together in four.
 */
export const EARLY_SIDE = { lengthMs: 4 * MINUTE_MS, cpuNanos: 10e9, instanceMs: 30 * MINUTE_MS };

/**
 * The length of side A for an early verdict. Both sides have the same time buckets, which grow with
 * the range. This length gives buckets of a minute, which are fine enough to show a warm-up in B.
 */
export const EARLY_BASELINE_MS = 20 * MINUTE_MS;

/** A longer side would add more changes of traffic than precision. */
export const SIDE_MS = HOUR_MS;

/** However rarely a job runs, a side spans at most this much time on the clock. */
export const MAX_SIDE_SPAN_MS = 14 * 24 * HOUR_MS;

/** The length of a side for a gauge, such as the live heap. A slow leak takes hours to show. */
export const GAUGE_SIDE_MS = 4 * HOUR_MS;

/** A rollout that took no longer than this is treated as instant. */
export const MAX_INSTANT_MS = 2 * MINUTE_MS;

/** A rollout up to this length is left out between the sides. In a longer gap, traffic changes. */
export const MAX_GAP_MS = 30 * MINUTE_MS;

/** An instance with less than this share of another's work mostly shows its fixed costs. */
export const MIN_BUSY_RATIO = 1 / 4;

/**
 * Sides are divided by a label if more than this share of the work has shifted between its values.
 * Even if two regions differ by 30%, a smaller shift moves the result by less than `MIN_CHANGE`.
 */
export const MAX_IMBALANCE = 0.1;

/**
 * A label of unknown meaning can define cohorts (groups of like instances) if it has at most this
 * many values, or at most one for every two instances. With more, it probably names single
 * instances.
 */
export const FEW_VALUES = 3;

/** Each cohort costs a read of samples, and is one more chance of a false alarm. */
export const MAX_COHORTS = 4;

/** A version that never sent this share of the profiles was a canary, and is no baseline. */
export const MIN_ESTABLISHED_SHARE = 0.4;

// Step 2: measure.

/**
 * The noise, as an angle (2·asin(√share)), between runs of identical code. JIT decisions, memory
 * layout and the machine cause it, so more samples don't reduce it. It measured 0.045 to 0.093 in
 * four languages.
 */
export const NOISE_FLOOR = 0.07;

/** Code is tested if it has this share of a side. Below it, no change would reach significance. */
export const MIN_TESTED_SHARE = 0.01;

/** A change must be this fraction of the old total. Nobody would roll back for less. */
export const MIN_CHANGE = 0.03;

/** With less unchanged code than this, the load cannot be told from the change. */
export const MIN_UNCHANGED_SHARE = 1 / 3;

/**
 * A cost center no longer counts as unchanged code at this `z`, which noise reaches once in 80
 * tests.
 */
export const MAX_UNCHANGED_Z = 2.5;

/**
 * If own code and libraries have less than this share of the total, as in a profile of the kernel,
 * each stack counts toward its last function instead.
 */
export const MIN_ATTRIBUTED_SHARE = 0.05;

/**
 * We don't test a function together with its callees, as a group, if one own function among them
 * already has this share of their gain.
 */
export const MIN_DOMINATING_SHARE = 2 / 3;

/** Code that is more than this share of both sides cannot be compared with the rest. */
export const MAX_COMPARABLE_SHARE = 0.5;

/**
 * Two sides ran at the same time if they have this share of their time buckets in common. Their
 * starts and ends rarely agree.
 */
export const MIN_COMMON_BUCKETS = 0.8;

/** Inside a cost center, a function with less than this share of the change is not worth naming. */
export const MIN_SHARE_OF_CHANGE = 1 / 10;

/** Functions inside a cost center are named instead of it if they have this share of its gain. */
export const MIN_EXPLAINED_GAIN = 1 / 3;

/** The search inside a cost center ends at this share of the gain. The rest is mostly noise. */
export const ENOUGH_EXPLAINED_GAIN = 2 / 3;

/** A function stands out from its surroundings at this `z`. It is picked from only a few. */
export const MIN_STANDOUT_Z = 3;

/**
 * A new function counts as renamed or extracted if this share of its cost is in callees that
 * another function has stopped calling.
 */
export const MIN_INHERITED_SHARE = 0.15;

/**
 * Inlining moves cost between a caller and its callee. So the loss of such a neighbor is subtracted
 * from a cost center's gain from this `z` on, although it is not significant by itself.
 */
export const MIN_NEIGHBOR_Z = 2;

/**
 * A function that exists on only one side was often extracted from its caller, or inlined into it.
 * The caller may be large, so that its share hardly moves.
 */
export const MIN_REFACTORED_NEIGHBOR_Z = 1;

/**
 * A cost center that lost share got faster if the unchanged code grew by at most this much, as a
 * natural logarithm (about 16%). Machines vary that much. Beyond it, the rest may have become
 * slower.
 */
export const MAX_STEADY_GROWTH = 0.15;

/**
 * A server that is always busy spends saved time on more requests. So the unchanged code may also
 * grow by the cost center's fall to this power: if the cost center halves, by 2^(1/4), or 19%.
 */
export const MAX_GROWTH_PER_FALL = 1 / 4;

/** If no function changed, a total that moved by at least this much is worth explaining. */
export const MIN_UNIFORM_CHANGE = 0.12;

/**
 * Endpoints (kinds of request) below this share have too few samples for a load of their own, and
 * are joined.
 */
export const MIN_ENDPOINT_SHARE = 0.02;

/** A cost center with this share of its endpoint would decide that endpoint's load by itself. */
export const MIN_DOMINANT_SHARE = 2 / 3;

/** Code with this share of side A has enough samples to show the traffic of its endpoint. */
export const MIN_REFERENCE_SHARE = 0.005;

/** A function with this share of the program, such as a middleware, serves all kinds of request. */
export const MIN_TRUNK_SHARE = 0.5;

/** A caller that spends this share of its cost in one callee is little more than that callee. */
export const MIN_WHOLE_SHARE = 0.75;

/** If this share of a side has no function names, too little can be matched with the other side. */
export const MIN_UNNAMED_SHARE = 0.5;

/** A smaller share of minified names prevents a verdict, because they also match by accident. */
export const MIN_MINIFIED_SHARE = 1 / 3;

/** If this share of the frames is spelled differently, the runtime has changed their names. */
export const MIN_RESPELLED_SHARE = 0.15;

/** Wall time must grow by this factor, because queues grow faster than the load. */
export const MIN_WALL_FACTOR = 3;

/** Lock waits must grow by this factor. Twice the load already makes them four times as long. */
export const MIN_LOCK_FACTOR = 8;

/** Less waiting than this, in nanoseconds per second, holds nobody up. */
export const MIN_LOCK_LEVEL = 1e6;

/** The noise between identical runs, in logarithms. This is an assumption, not a measurement. */
export const LOCK_NOISE_FLOOR = 0.2;

/** A leak grows by this fraction of the old heap. The minimum of a sampled heap varies less. */
export const MIN_LEAK_GROWTH = 0.2;

/** A leak gains this share of its growth in each quarter of its life. A full cache doesn't. */
export const MIN_LEAK_STEP = 0.1;

/**
 * A leak raises the heap's minimum from each quarter of an instance's uptime to the next. To have a
 * meaningful minimum, a quarter needs two time buckets.
 */
export const MIN_LEAK_BUCKETS = 8;

/** Without a release to date it, growth must last this long. A cache may take a while to fill. */
export const MIN_LEAK_MS = 20 * MINUTE_MS;

/** Peaks include garbage, which can double a heap. So they must grow by the whole old heap. */
export const MIN_PEAK_GROWTH = 1;

/**
 * A share follows a trend if its slope within the sides is this many standard errors. If the
 * function has changed inside, the release is the likelier cause, so we ask for a clearer slope.
 */
export const MIN_TREND_Z = { sameCode: 2, otherCode: 4 };

/** The trend must also explain this part of the change, or a weak one would hide a real step. */
export const MIN_TREND_SHARE = 1 / 3;

/** Daily traffic follows a straight line for about this long. */
export const MAX_TREND_MS = 4 * HOUR_MS;

/**
 * In an early verdict, a rise is a warm-up unless the later half of side B keeps this much of it.
 */
export const MIN_LASTING_SHARE = 1 / 2;

/**
 * A version with less than this share of the other's instances may be getting only some requests.
 */
export const MIN_FULL_TRAFFIC = 0.8;

// Step 3: follow the release.

/**
 * A further stage of a rollout begins once its share of the work has doubled, or gained this much.
 */
export const STAGE_GAIN = 0.15;

/** A stage needs at least this share of the work, because smaller shares double by chance. */
export const MIN_STAGE_SHARE = 0.02;

/**
 * A comparison is repeated at these ages. A leak needs more tries, because it takes time to grow.
 */
export const REPEAT_AGES_MINUTES = { work: [10, 20, 60], gauge: [10, 20, 40, 60, 120, 240] };

/** A smaller regression waits for `MIN_SIDE_MS`, because it is not urgent and may be a warm-up. */
export const MIN_EARLY_CHANGE = 0.15;

/**
 * Every cohort, and every restart, is one more chance for noise to look like a regression. So one
 * that shows in a single cohort, or only with new instances, must be this large even at its lower
 * bound.
 */
export const MIN_LONE_CHANGE = 2 * MIN_CHANGE;

/**
 * A step in cost counts as a release if instances with this `share` of the work were replaced
 * within `withinMs` of it.
 */
export const REPLACEMENT = { share: 2 / 3, withinMs: 20 * MINUTE_MS };

/**
 * If a version reappears after other versions have run without it for this long, we treat its
 * return as a new release (a rollback).
 */
export const MIN_ABSENCE_MS = 10 * MINUTE_MS;

/** A version has stopped once other versions have sent profiles without it for this long. */
export const MIN_SILENCE_MS = 2 * MINUTE_MS;

/**
 * A version is on standby if its instances do less than this share of both their usual work and
 * that of the other versions' instances. A region at night usually keeps more.
 */
export const MAX_STANDBY_WORK = 0.1;

/** A step in cost belongs to a release if the version's share of the profiles grew by this much. */
export const MIN_SHARE_SHIFT = 0.1;

/** A check is repeated once this share of profiles has arrived late. Fewer change no verdict. */
export const LATE_SHARE = 0.05;

/**
 * A leak counts as fixed only after the time in which it would have grown by this share of the
 * heap.
 */
export const CLEAR_LEAK_GROWTH = 0.4;

/** Goroutines come and go with the load, so they are scanned only after growing by this factor. */
export const MIN_GOROUTINE_GROWTH = 1.5;

/**
 * A rise of CPU time below this may be reported as the side effect of a wait. A larger one remains
 * the finding, so that it raises its alert.
 */
export const MAX_SIDE_EFFECT = 0.1;

/**
 * These decide which anomalies are listed, and affect no verdict. docs/internals/anomalies.md shows
 * them in use.
 */
export const ANOMALY = {
  /** A rise by this factor is listed as soon as it has lasted `minRiseMs`. */
  minFactor: 1.5,
  /** A single busy minute is common. */
  minRiseMs: 2 * MINUTE_MS,
  /** With fewer steps, a series has no level that it could depart from. */
  minBaselineSteps: 3,
  /** A smaller rise or a fall of a service's total is listed once it has lasted `lastingMs`. */
  minLastingChange: { withRelease: 0.1, without: 0.12 },
  lastingMs: 15 * MINUTE_MS,
  /** A spike ends within this time, and the stages of a rollout are at most this far apart. */
  briefMs: 30 * MINUTE_MS,
  /** A process may be busier than usual for this long after its start. */
  warmUpMs: 10 * MINUTE_MS,
  /** Fitted lines differ by less than this factor even if nothing has happened. */
  minMoveFactor: 1.06,
  /** A rate that grows more slowly follows the time of day. */
  minHourlyFactor: 1.3,
  /** A shift is over when only this share of it is left. */
  endShare: 1 / 3,
  /** A large rise must be this many times the noise, and a small one the usual movement. */
  minSignificance: 6,
  /** This many similar rises, at different times, are a routine. */
  routineCount: 3,
  /** A scheduled job varies, so a similar rise needs only this share of the height and length. */
  minLikeness: 0.55,
  /** A place stands for a part of its service if it has at least this share of it. */
  minShare: 0.1,
  /** With fewer services, a change in one or two of them would look like a trend. */
  minFleetSize: 5,
};
