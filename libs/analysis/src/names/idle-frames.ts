/*
 * Names the frames in which runtimes and servers wait for work. That is all we can go by in a tree
 * of any type. For the types that measure waiting, `idle-threads.ts` has the whole rule.
 */
import type { CallNodes } from "../weighted-call-tree.ts";

/** These frames and everything that they call are idle. */
const IDLE = endsWithAny(String.raw`\(idle\) Non.JS.threads.activity ThreadPoolExecutor\.getTask
  ForkJoinPool\.awaitWork idleJobPoll reservedWait ManagedSelector\.select NioEventLoop\.select
  EpollEventLoop\.epollWait\w* ServerSocket(?:ChannelImpl)?\.accept StandardServer\.await
  ReferenceQueue\.remove waitForReferencePendingList CompileQueue::get WatcherThread::sleep
  os::signal_wait CallJavaMainInNewThread Threads::destroy_vm SyncWorker\.wait Arbiter\.sleep
  Profiler::timerLoop Http2Reader\.nextFrame`);

/** These loops also run the work, so only they themselves and their direct waits are idle. */
const LOOP = endsWithAny(String.raw`futures/thread\.py:_worker ThreadedTaskDispatcher\.handler_thread
  wasyncore\.py:poll BaseServer\.serve_forever ThreadWorker\.run TimerThread\.mainLoop
  NioEndpoint\$Poller\.run VMThread::(?:run|loop) (?:GangWorker|WorkerThread)::(?:run|loop) (?<=::)run_service
  (?<=::)(?:sweeper_loop|(?:service|notification|monitor_deflation)_thread_entry)`);
const WAIT = /[.:](?:wait\w{0,40}|select|sleep\w{0,40})$/u;

/** Tells whether one of the loops above waits for work if it calls this function. */
export function isWaitOfLoop(name: string): boolean {
  return WAIT.test(name);
}

/** Tells whether a function is one in which threads wait for work. */
export function isIdleFrame(name: string): boolean {
  return idleKindOf(name) !== undefined;
}

/** "idle": the frame and all its callees are idle. "loop": it waits for work, but also runs it. */
export type IdleKind = "idle" | "loop" | undefined;

export function idleKindOf(name: string): IdleKind {
  return LOOP.test(name) ? "loop" : IDLE.test(name) ? "idle" : undefined;
}

/**
 * Returns, for each node, the node of the frame that makes its self value idle time, or else 0.
 *
 * @param frames - the result, which must be all zeros.
 */
export function idleFrames(
  { names, parent, name }: CallNodes,
  kinds: readonly IdleKind[] = names.map(idleKindOf),
  frames: Uint32Array = new Uint32Array(parent.length),
): Uint32Array {
  if (!kinds.some(Boolean)) return frames;
  for (let node = 1; node < frames.length; node++) {
    const above = parent[node]!;
    const isWork = kinds[name[above]!] === "loop" && !isWaitOfLoop(names[name[node]!]!);
    frames[node] = (isWork ? 0 : frames[above]!) || (kinds[name[node]!] ? node : 0);
  }
  return frames;
}

/** Builds a pattern that matches any of the space-separated alternatives at the end of a name. */
export function endsWithAny(alternatives: string): RegExp {
  return new RegExp(`(?:^|[./:])(?:${alternatives.split(/\s+/u).join("|")})$`, "u");
}
