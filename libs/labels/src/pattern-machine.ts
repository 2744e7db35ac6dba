import type { RE2JS } from "re2js";

/**
 * Matches whole texts against a compiled pattern and counts the work. RE2JS, which compiles the
 * patterns, could match them too, but may take up to a second for one text and cannot be
 * interrupted.
 *
 * This is a lazy DFA: a state is a set of positions in the program, and each character leads to
 * another state. States and transitions are cached, so that a character usually costs one table
 * lookup. A new state costs a step for each of its positions. Patterns can be crafted to reach new
 * states all the time; {@link MatchWork} limits them.
 */

/** Counts matching work. */
export interface MatchWork {
  /**
   * @param steps - up to 0.1 µs each.
   * @throws {InvalidArgumentError} if the budget is exhausted.
   */
  spend(steps: number): void;
}

/** RE2JS instructions that consume no character. */
const ALTERNATIVE = 1;
const ALTERNATIVE_WITH_MATCH = 2;
const CAPTURE = 3;
const ASSERTION = 4;
const FAILURE = 5;
const MATCH = 6;
const NO_OPERATION = 7;

/** Conditions of an assertion: bits of its `arg`. */
const LINE_BEGINS = 1;
const LINE_ENDS = 2;
const TEXT_BEGINS = 4;
const TEXT_ENDS = 8;
const AT_WORD_BOUNDARY = 16;
const NOT_AT_WORD_BOUNDARY = 32;

interface Instruction {
  readonly op: number;
  /** The next position. */
  readonly out: number;
  /** For an alternative, the position of its second branch. For an assertion, its conditions. */
  readonly arg: number;
  /** False for instructions that consume no character. */
  matchRune(character: number): boolean;
}

/** The set of positions that a pattern can be at after some characters. */
interface State {
  readonly positions: readonly number[];
  /** The last character read, or a stand-in that assertions treat the same way. */
  readonly before: number;
  /** Known transitions by character. */
  readonly next: Map<number, State>;
  /** Whether a text that ends in this state matches; `undefined` until it is needed. */
  accepts: boolean | undefined;
}

/** Pseudo-character before and after a text. */
const EDGE = -1;
const NEWLINE = 10;
/** Estimated memory of a cached state or transition. */
const STATE_BYTES = 400;
const TRANSITION_BYTES = 50;
/** Following this many cached transitions counts as one step. */
const CACHED_CHARACTERS_PER_STEP = 8;
/** Steps to compute a new transition, in addition to those for its positions. */
const TRANSITION_STEPS = 20;
/** When a state is looked up, this many words of the position bitmap count as one step. */
const WORDS_PER_STEP = 16;

export class PatternMachine {
  readonly #program: readonly Instruction[];
  readonly #start: number;
  readonly #hasAssertions: boolean;
  readonly #maxStateBytes: number;
  readonly #states = new Map<string, State>();
  #stateBytes = 0;
  #first: State | undefined;
  /** One bit per position. */
  readonly #visited: Uint32Array;
  readonly #visitedBytes: Buffer;

  /** @param maxStateBytes - memory for states; when it is full, all states are dropped. */
  constructor(pattern: RE2JS, maxStateBytes: number) {
    const program = pattern.re2().prog as { readonly inst: readonly Instruction[]; readonly start: number };
    this.#program = program.inst;
    this.#start = program.start;
    this.#hasAssertions = program.inst.some(({ op }) => op === ASSERTION);
    this.#maxStateBytes = maxStateBytes;
    this.#visited = new Uint32Array(Math.ceil(program.inst.length / 32));
    this.#visitedBytes = Buffer.from(this.#visited.buffer);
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
    const targets: number[] = [];
    for (const position of this.#resolveAssertions(from, character, work)) {
      const instruction = this.#program[position]!;
      if (instruction.matchRune(character)) targets.push(instruction.out);
    }
    work.spend(TRANSITION_STEPS + from.positions.length);
    const next = this.#stateAt(targets, this.#hasAssertions ? representative(character) : EDGE, work);
    this.#makeRoom(TRANSITION_BYTES);
    from.next.set(character, next);
    return next;
  }

  /**
   * Returns the positions of a state, advancing past the assertions that hold when the next
   * character is `next`.
   */
  #resolveAssertions({ positions, before }: State, next: number, work: MatchWork): readonly number[] {
    return this.#hasAssertions ? this.#closure(positions, conditionsBetween(before, next), work) : positions;
  }

  #stateAt(targets: readonly number[], before: number, work: MatchWork): State {
    const positions = this.#closure(targets, 0, work);
    const key = `${before} ${this.#visitedBytes.toString("latin1")}`;
    const known = this.#states.get(key);
    if (known) return known;
    const state: State = { positions, before, next: new Map(), accepts: undefined };
    this.#makeRoom(STATE_BYTES + key.length + positions.length * 8);
    this.#states.set(key, state);
    return state;
  }

  /** Drops all states if `sizeBytes` more would exceed the limit. */
  #makeRoom(sizeBytes: number): void {
    if (this.#stateBytes + sizeBytes > this.#maxStateBytes) {
      this.#states.clear();
      this.#stateBytes = 0;
      this.#first = undefined;
    }
    this.#stateBytes += sizeBytes;
  }

  /**
   * Returns the positions that are reachable without consuming a character. It stops at assertions
   * that do not hold.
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
 * One representative for all characters that assertions treat alike, to keep the number of states
 * small.
 */
function representative(character: number): number {
  if (character === NEWLINE) return NEWLINE;
  return isWord(character) ? 0x61 : 0x20;
}

function isWord(character: number): boolean {
  return character >= 0 && character < 128 && /\w/.test(String.fromCharCode(character));
}
