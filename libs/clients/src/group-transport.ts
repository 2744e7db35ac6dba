import type { Transport } from "@connectrpc/connect";
import { Code, DomainError, NotLeaderError, UnavailableError } from "@hearth/errors";
import { abortReason } from "@hearth/rpc";
import { deadline, type Clock, type Random } from "@hearth/runtime";

import type { Connection } from "./connection.ts";
import type { ServicePool } from "./service-pool.ts";
import { UnavailabilityTracker } from "./unavailability.ts";

export interface GroupTransportSettings {
  /** Default deadline of a call, including retries. */
  readonly defaultTimeoutMs: number;
  /**
   * Maximum pause after all members have failed to answer. The actual pause is random. An election
   * takes one to two seconds.
   */
  readonly pauseMs: number;
  /**
   * Initial timeout per member, after which the next one is called. It doubles after each round. It
   * is needed because a process that hangs, or whose machine is gone, does not close its
   * connections.
   */
  readonly attemptTimeoutMs: number;
  /**
   * How long to retry while nobody answers. It covers several elections, but ends before clients
   * give up, such as Grafana after 30 s.
   */
  readonly patienceMs: number;
}

export const defaultGroupTransportSettings: GroupTransportSettings = {
  defaultTimeoutMs: 30_000,
  pauseMs: 200,
  attemptTimeoutMs: 2_000,
  patienceMs: 10_000,
};

/**
 * Calls a group with a leader, such as the metastore. It calls the last known leader first, follows
 * answers that name another leader, and otherwise tries all members in turn until `patienceMs` or
 * the deadline has passed. Retries send the same request with the same request id, so that nothing
 * is applied twice.
 */
export class GroupTransport implements Transport {
  readonly #pool: Pick<ServicePool, "members" | "stream">;
  readonly #deps: { readonly clock: Clock; readonly random: Random };
  readonly #settings: GroupTransportSettings;
  /** The member that last answered successfully, presumably the leader. */
  #leader: Connection | undefined;
  /** Members that did not answer their last call. They are called last. */
  readonly #unresponsive = new WeakSet<Connection>();

  constructor(
    pool: Pick<ServicePool, "members" | "stream">,
    deps: { readonly clock: Clock; readonly random: Random },
    settings: GroupTransportSettings = defaultGroupTransportSettings,
  ) {
    this.#pool = pool;
    this.#deps = deps;
    this.#settings = settings;
  }

  readonly unary: Transport["unary"] = async (method, signal, timeoutMs, header, input, contextValues) => {
    const limitMs = timeoutMs ?? this.#settings.defaultTimeoutMs;
    using limit = deadline(limitMs, this.#deps.clock, signal);
    const startMs = this.#deps.clock.monotonicMs();
    const endMs = startMs + limitMs;
    const unavailability = new UnavailabilityTracker(this.#deps.clock);
    const call = (member: Connection, attemptMs: number): ReturnType<Transport["unary"]> => {
      const leftMs = Math.max(1, Math.min(attemptMs, endMs - this.#deps.clock.monotonicMs()));
      return unavailability.track(() =>
        member.unary(method, limit.signal, leftMs, header, input, contextValues),
      );
    };
    try {
      const answer = await this.#retryUntilAnswered(call, startMs + this.#settings.patienceMs, limit.signal);
      if (answer === undefined) throw unavailability.toError();
      return answer.value as never;
    } catch (error) {
      throw limit.signal.aborted ? unavailability.explain(abortReason(limit.signal)) : error;
    }
  };

  readonly stream: Transport["stream"] = (...call) => this.#pool.stream(...call);

  /** @returns `undefined` if nobody has answered by `giveUpMs`. */
  async #retryUntilAnswered<T>(
    call: (member: Connection, attemptMs: number) => Promise<T>,
    giveUpMs: number,
    signal: AbortSignal,
  ): Promise<{ value: T } | undefined> {
    for (let attemptMs = this.#settings.attemptTimeoutMs; ; attemptMs *= 2) {
      const answer = await this.#tryEach((member) => call(member, attemptMs), signal);
      if (answer || this.#deps.clock.monotonicMs() >= giveUpMs) return answer;
      await this.#deps.clock.sleep(this.#deps.random.next() * this.#settings.pauseMs, signal);
    }
  }

  /**
   * Calls each member at most once.
   *
   * @returns `undefined` if none of them can answer now.
   */
  async #tryEach<T>(
    call: (member: Connection) => Promise<T>,
    signal: AbortSignal,
  ): Promise<{ value: T } | undefined> {
    const members = this.#inOrder();
    if (members.length === 0) throw new UnavailableError("the service has no known addresses");
    const asked = new Set<Connection>();
    for (let next = members[0]; next !== undefined;) {
      const member = next;
      asked.add(member);
      try {
        const value = await call(member);
        this.#leader = member;
        this.#unresponsive.delete(member);
        return { value };
      } catch (error) {
        this.#recordFailure(member, error);
        if (!shouldTryNextMember(error)) throw error;
        signal.throwIfAborted();
        const named = this.#memberOf(error);
        next = [named, ...members].find((other) => other !== undefined && !asked.has(other));
      }
    }
    return undefined;
  }

  /**
   * Records whether a member answered. One that did not is no longer called first, since it may be
   * gone.
   */
  #recordFailure(member: Connection, error: unknown): void {
    if (isAnswer(error)) {
      this.#unresponsive.delete(member);
      return;
    }
    this.#unresponsive.add(member);
    if (this.#leader === member) this.#leader = undefined;
  }

  /**
   * Members in the order in which to call them: the leader first, those that did not answer
   * recently last.
   */
  #inOrder(): readonly Connection[] {
    const { members } = this.#pool;
    const leader = this.#leader !== undefined && members.includes(this.#leader) ? this.#leader : undefined;
    const rank = (member: Connection): number =>
      member === leader ? 0 : member.isAvailable && !this.#unresponsive.has(member) ? 1 : 2;
    return members.toSorted((a, b) => rank(a) - rank(b));
  }

  /**
   * The member that an answer names as the leader. It is found by its address, or by its host if
   * members are configured with other ports.
   */
  #memberOf(error: unknown): Connection | undefined {
    if (!(error instanceof NotLeaderError) || error.leader === undefined) return undefined;
    const { address: name } = error.leader;
    const named = this.#pool.members.find(({ address }) => address.id === name);
    if (named !== undefined) return named;
    const host = name.slice(0, name.lastIndexOf(":"));
    const onHost = this.#pool.members.filter(({ address }) => address.host === host);
    return onHost.length === 1 ? onHost[0] : undefined;
  }
}

/** Whether the member answered, even with an error. */
function isAnswer(error: unknown): boolean {
  return error instanceof NotLeaderError || !(error instanceof DomainError) || !isTemporary(error.code);
}

/** Whether another member, or the same one later, may succeed. */
function shouldTryNextMember(error: unknown): boolean {
  return error instanceof DomainError && isTemporary(error.code);
}

/**
 * `DeadlineExceeded` refers to the attempt. When the deadline of the whole call has passed, the
 * loop ends anyway.
 */
function isTemporary(code: Code): boolean {
  return code === Code.Unavailable || code === Code.DeadlineExceeded;
}
