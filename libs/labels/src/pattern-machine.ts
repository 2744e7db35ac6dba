import type { RE2JS } from "re2js";

/**
 * A regular expression engine that matches strings and keeps track of how much work it does.
 * We use RE2JS to compile patterns but not to run them, because RE2JS can spend up to a second on
 * one string and cannot be interrupted.
 *
 * Our engine is a lazy DFA. Each state is a set of positions in the compiled program, and each
 * input character leads to another state. States and transitions are cached, so most characters
 * cost a single table lookup. Building a new state is more expensive: it costs one step of work per
 * position. A malicious pattern can force a new state for every character, so all steps are charged
 * to a {@link MatchWork} budget.
 */

/** Tracks the work spent on matching, so that expensive patterns can be stopped. */
export interface MatchWork {
  /**
   * Records that `steps` units of work were done. One step takes up to 0.1 µs.
   *
   * @throws {InvalidArgumentError} if the budget is exhausted.
   */
  spend(steps: number): void;
}

/** The opcodes of the RE2JS instructions that do not consume a character. */
const ALTERNATIVE = 1;
const ALTERNATIVE_WITH_MATCH = 2;
const CAPTURE = 3;
const ASSERTION = 4;
const FAILURE = 5;
const MATCH = 6;
const NO_OPERATION = 7;

/**
 * Bit flags for the conditions that a regex assertion, such as `^` or `\b`, can require. The flags
 * are stored in the instruction's `arg` field.
 */
const LINE_BEGINS = 1;
const LINE_ENDS = 2;
const TEXT_BEGINS = 4;
const TEXT_ENDS = 8;
const AT_WORD_BOUNDARY = 16;
const NOT_AT_WORD_BOUNDARY = 32;

interface Instruction {
  readonly op: number;
  /** The position of the next instruction in the program. */
  readonly out: number;
  /**
   * The instruction's operand. For an alternation, it is the position of the second branch. For an
   * assertion, it is a bit mask of the required conditions.
   */
  readonly arg: number;
  /**
   * Returns whether the instruction accepts the given character. This is always false for
   * instructions that do not consume input.
   */
  matchRune(character: number): boolean;
}

/** A DFA state: the set of program positions that are reachable after the input so far. */
interface State {
  readonly positions: readonly number[];
  /**
   * The previous input character, which is needed to evaluate assertions such as `\b`. To keep the
   * number of states small, equivalent characters share one value (see {@link representative}).
   */
  readonly before: number;
  /** The cached transitions out of this state, keyed by input character. */
  readonly next: Map<number, State>;
  /**
   * Whether the pattern matches when the input ends in this state. The value is computed on first
   * use, and is `undefined` until then.
   */
  accepts: boolean | undefined;
}

/** A sentinel character that represents the start or the end of the input. */
const EDGE = -1;
const NEWLINE = 10;
/** The estimated memory usage of a cached state and of a cached transition. */
const STATE_BYTES = 400;
const TRANSITION_BYTES = 50;
/** Cached transitions are cheap, so this many input characters count as one step of work. */
const CACHED_CHARACTERS_PER_STEP = 8;
/**
 * The fixed cost, in steps, of computing a transition that is not cached. There is an additional
 * cost for each program position involved.
 */
const TRANSITION_STEPS = 20;
/**
 * Every state lookup scans the whole bitmap of visited positions, so we charge the scan to the work
 * budget. Scanning this many words of the bitmap counts as one step.
 */
const WORDS_PER_STEP = 16;

export class PatternMachine {
  readonly #program: readonly Instruction[];
  readonly #start: number;
  readonly #hasAssertions: boolean;
  readonly #maxStateBytes: number;
  readonly #isSearch: boolean;
  readonly #states = new Map<string, State>();
  #stateBytes = 0;
  #first: State | undefined;
  /** A bitmap of the program positions that the latest `#closure` call visited. */
  readonly #visited: Uint32Array;
  /** The same memory as character codes, from which the key of a state is made. */
  readonly #visitedCodes: Uint16Array;

  /**
   * Creates a matcher for a pattern that was compiled by RE2JS.
   *
   * @param maxStateBytes - the memory limit for cached states. The whole cache is cleared when it
   *   reaches this limit.
   * @param isSearch - whether the pattern may match any part of a text, rather than all of it.
   */
  constructor(pattern: RE2JS, maxStateBytes: number, isSearch = false) {
    const program = pattern.re2().prog as { readonly inst: readonly Instruction[]; readonly start: number };
    this.#program = program.inst;
    this.#start = program.start;
    this.#hasAssertions = program.inst.some(({ op }) => op === ASSERTION);
    this.#maxStateBytes = maxStateBytes;
    this.#isSearch = isSearch;
    this.#visited = new Uint32Array(Math.ceil(program.inst.length / 32));
    this.#visitedCodes = new Uint16Array(this.#visited.buffer);
  }

  matches(text: string, work: MatchWork): boolean {
    work.spend(1 + Math.floor(text.length / CACHED_CHARACTERS_PER_STEP));
    let state = (this.#first ??= this.#stateAt([this.#start], EDGE, work));
    for (let i = 0; i < text.length; i++) {
      const character = text.codePointAt(i)!;
      if (character > 0xffff) i++;
      state = state.next.get(character) ?? this.#step(state, character, work);
      if (state.positions.length === 0) return false;
    }
    return (state.accepts ??= this.#resolveAssertions(state, EDGE, work).some(
      (position) => this.#program[position]!.op === MATCH,
    ));
  }

  #step(from: State, character: number, work: MatchWork): State {
    // A search may begin at any character, and once it has matched, it keeps that match.
    let targets = this.#isSearch ? [this.#start] : [];
    for (const position of this.#resolveAssertions(from, character, work)) {
      const instruction = this.#program[position]!;
      if (this.#isSearch && instruction.op === MATCH) {
        targets = [position];
        break;
      }
      if (instruction.matchRune(character)) targets.push(instruction.out);
    }
    work.spend(TRANSITION_STEPS + from.positions.length);
    const next = this.#stateAt(targets, this.#hasAssertions ? representative(character) : EDGE, work);
    this.#reserve(TRANSITION_BYTES);
    from.next.set(character, next);
    return next;
  }

  /**
   * Evaluates the state's pending assertions (such as `\b` or `$`), now that the next character is
   * known. Returns the program positions after advancing past the assertions that hold.
   */
  #resolveAssertions({ positions, before }: State, next: number, work: MatchWork): readonly number[] {
    return this.#hasAssertions ? this.#closure(positions, conditionsBetween(before, next), work) : positions;
  }

  #stateAt(targets: readonly number[], before: number, work: MatchWork): State {
    const positions = this.#closure(targets, 0, work);
    // Browsers have no `Buffer`, and spreading the codes would be several times slower.
    const key = `${before} ${Reflect.apply(String.fromCharCode, undefined, this.#visitedCodes) as string}`;
    const known = this.#states.get(key);
    if (known) return known;
    const state: State = { positions, before, next: new Map(), accepts: undefined };
    this.#reserve(STATE_BYTES + key.length * 2 + positions.length * 8);
    this.#states.set(key, state);
    return state;
  }

  /** Reserves `sizeBytes` in the state cache, clearing the cache first if it is too full. */
  #reserve(sizeBytes: number): void {
    if (this.#stateBytes + sizeBytes > this.#maxStateBytes) {
      this.#states.clear();
      this.#stateBytes = 0;
      this.#first = undefined;
    }
    this.#stateBytes += sizeBytes;
  }

  /**
   * Returns the program positions that are reachable without consuming a character, starting at the
   * positions in `from`. The search does not go past an assertion unless `conditions` satisfies it.
   */
  #closure(from: readonly number[], conditions: number, work: MatchWork): number[] {
    const reached: number[] = [];
    let visitedCount = 0;
    const open = [...from];
    this.#visited.fill(0);
    for (let position = open.pop(); position !== undefined; position = open.pop()) {
      const bit = 1 << (position & 31);
      if ((this.#visited[position >> 5]! & bit) !== 0) continue;
      this.#visited[position >> 5]! |= bit;
      visitedCount++;
      const { op, out, arg } = this.#program[position]!;
      if (op === ALTERNATIVE || op === ALTERNATIVE_WITH_MATCH) open.push(out, arg);
      else if (op === CAPTURE || op === NO_OPERATION) open.push(out);
      else if (op === ASSERTION && (arg & ~conditions) === 0) open.push(out);
      else if (op !== FAILURE) reached.push(position);
    }
    work.spend(visitedCount + Math.ceil(this.#visited.length / WORDS_PER_STEP));
    return reached;
  }
}

function conditionsBetween(before: number, next: number): number {
  let conditions = isWord(before) === isWord(next) ? NOT_AT_WORD_BOUNDARY : AT_WORD_BOUNDARY;
  if (before === EDGE) conditions |= TEXT_BEGINS | LINE_BEGINS;
  if (before === NEWLINE) conditions |= LINE_BEGINS;
  if (next === EDGE) conditions |= TEXT_ENDS | LINE_ENDS;
  if (next === NEWLINE) conditions |= LINE_ENDS;
  return conditions;
}

/**
 * Maps a character to a fixed representative of its class: newline, word character or other.
 * Assertions only depend on the class, so this avoids creating a separate state for every
 * character.
 */
function representative(character: number): number {
  if (character === NEWLINE) return NEWLINE;
  return isWord(character) ? 0x61 : 0x20;
}

function isWord(character: number): boolean {
  return character >= 0 && character < 128 && /\w/.test(String.fromCharCode(character));
}
