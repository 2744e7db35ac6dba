/*
 * A thread that waits for work and one that waits for a database end in the same system call. So we
 * never judge by the wait itself, only by the frames in which runtimes and servers wait for work.
 */
import type { CallNodes } from "../weighted-call-tree.ts";

/** Everything below these frames is idle. */
const IDLE = endsWithAny(String.raw`\(idle\) Non.JS.threads.activity ThreadPoolExecutor\.getTask
  ForkJoinPool\.awaitWork idleJobPoll reservedWait ManagedSelector\.select NioEventLoop\.select
  EpollEventLoop\.epollWait\w* ServerSocket(?:ChannelImpl)?\.accept StandardServer\.await
  ReferenceQueue\.remove waitForReferencePendingList CompileQueue::get WatcherThread::sleep
  os::signal_wait CallJavaMainInNewThread Threads::destroy_vm SyncWorker\.wait Arbiter\.sleep
  Profiler::timerLoop`);

/** These loops also run the work, so only they themselves and their direct waits are idle. */
const LOOP = endsWithAny(String.raw`futures/thread\.py:_worker ThreadedTaskDispatcher\.handler_thread
  wasyncore\.py:poll BaseServer\.serve_forever ThreadWorker\.run TimerThread\.mainLoop
  NioEndpoint\$Poller\.run VMThread::(?:run|loop) (?:GangWorker|WorkerThread)::(?:run|loop) (?<=::)run_service
  (?<=::)(?:sweeper_loop|(?:service|notification|monitor_deflation)_thread_entry)`);
const WAIT = /[.:](?:wait\w{0,40}|select|sleep\w{0,40})$/u;

/** Tells whether a function is one under which call pairs list idle time. */
export function isIdleFrame(name: string): boolean {
  return IDLE.test(name) || LOOP.test(name);
}

/** Returns, for each node, the node of the frame that makes its self value idle time, or else 0. */
export function idleFrames({ names, parent, name }: CallNodes): Uint32Array {
  const isLoop = names.map((text) => LOOP.test(text));
  const isIdle = names.map((text, i) => isLoop[i] || IDLE.test(text));
  const frames = new Uint32Array(parent.length);
  for (let node = 1; node < frames.length; node++) {
    const [above, current] = [parent[node]!, name[node]!];
    const isWork = isLoop[name[above]!] && !WAIT.test(names[current]!);
    frames[node] = (isWork ? 0 : frames[above]!) || (isIdle[current] ? node : 0);
  }
  return frames;
}

/** Builds a pattern that matches any of the space-separated alternatives at the end of a name. */
function endsWithAny(alternatives: string): RegExp {
  return new RegExp(`(?:^|[./:])(?:${alternatives.split(/\s+/u).join("|")})$`, "u");
}
