import { buildProfileColumns } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { withIdleParts } from "./idle-parts.ts";

const WALL = "wall:wall:nanoseconds:wall:nanoseconds";
const THREAD = "java/lang/Thread.run";
const JETTY = `${THREAD};org/eclipse/jetty/util/thread/QueuedThreadPool$Runner.run`;
const POOL = `${THREAD};java/util/concurrent/ThreadPoolExecutor$Worker.run;java/util/concurrent/ThreadPoolExecutor.runWorker`;
const PARK = "java/util/concurrent/locks/LockSupport.park;jdk/internal/misc/Unsafe.park";
const TAKE = `java/util/concurrent/LinkedBlockingQueue.take;${PARK}`;
const PYTHON = "Thread._bootstrap;Thread._bootstrap_inner;Thread.run";
const ASYNCIO = "run;BaseEventLoop.run_forever;BaseEventLoop._run_once";
const DOTNET = "System.Threading!Thread.StartCallback;System.Threading!PortableThreadPool.WorkerThread.Start";
const PUMA = "block in spawn_thread at puma/thread_pool.rb:1";

function idlePartOf(stack: string, type = WALL): number {
  const samples = [[stack, 5n] as const, ["main;work", 2n] as const];
  const row = { labels: { __profile_type__: type }, timeMs: 0, id: 1, samples };
  return withIdleParts(buildProfileColumns([row])).rows.idle?.[0] ?? 0;
}

describe("the idle part of a row", () => {
  it.each([
    [
      "a worker of Jetty",
      `${JETTY};org/eclipse/jetty/util/thread/QueuedThreadPool$Runner.idleJobPoll;${TAKE}`,
    ],
    ["a worker of an older Jetty", `${JETTY};org/eclipse/jetty/util/BlockingArrayQueue.poll;${PARK}`],
    ["a worker of the JDK's pool", `${POOL};java/util/concurrent/ThreadPoolExecutor.getTask;${TAKE}`],
    ["a consumer that no list names", `${THREAD};com/acme/Mailer$$Lambda_.run;com/acme/Mailer.drain;${TAKE}`],
    [
      "the reader of the Java agent's HTTP/2 connection",
      `${POOL};okhttp3/TaskRunner.runTask;okhttp3/Http2Reader.nextFrame;okio/Source.read;sun/nio/ch/Net.poll`,
    ],
    ["a timer", "com/acme/Reaper.run;com/acme/Reaper.loop;java/lang/Thread.sleep"],
    ["a native thread without a stack", "libc.so.6.__futex_abstimed_wait_common"],
    ["Node.js's event loop", ":(idle):0"],
    ["a background goroutine", "main.start.gowrap1;main.(*Cache).expire;runtime.selectgo"],
    [
      "a goroutine of a group",
      "run.(*Group).Run.func1;main.main.func15;scrape.(*Manager).Run;runtime.selectgo",
    ],
    ["a worker below the name of its process", `process 7:"uvicorn";${PYTHON};WorkerThread.run;Queue.get`],
    ["Go's main function", "runtime.main;main.main;sync.(*WaitGroup).Wait"],
    ["a Python consumer", `${PYTHON};consume;Queue.get;Condition.wait`],
    ["Python's event loop", `main;${ASYNCIO};EpollSelector.select`],
    ["a worker of .NET's pool", `${DOTNET};System.Threading!LowLevelLifoSemaphore.Wait`],
    ["a worker of Puma", `${PUMA};synchronize [c function];${PUMA};wait [c function]`],
  ])("has %s", (_, stack) => {
    expect(idlePartOf(stack)).toBe(5);
  });

  it.each([
    ["a request that waits for a connection", `${JETTY};com/acme/Api.stock;com/acme/Pool.borrow;${TAKE}`],
    ["a job that sleeps", `${POOL};com/acme/Retry.run;java/lang/Thread.sleep`],
    [
      "a thread that waits for a lock",
      `com/acme/Reaper.run;java/util/concurrent/locks/ReentrantLock.lock;${PARK}`,
    ],
    ["a thread that waits for a result", `com/acme/Reaper.run;java/util/concurrent/FutureTask.get;${PARK}`],
    ["a thread's function that computes", `${THREAD};com/acme/Mailer.drain`],
    ["a Go request that waits for a channel", "net/http.(*conn).serve;main.checkout;runtime.chanrecv1"],
    ["a goroutine for one connection", "main.main.gowrap1;main.handleConn;runtime.selectgo"],
    ["a goroutine that waits for a lock", "main.main.func1;sync.(*Mutex).Lock"],
    ["a goroutine whose queue is full", "main.produce;runtime.chansend1"],
    ["an event loop inside a request", `${PYTHON};Flask.wsgi_app;view;${ASYNCIO};EpollSelector.select`],
    ["a callback of an event loop", `main;${ASYNCIO};Handle._run;view;Event.wait`],
    ["a .NET request", `${DOTNET};Shop!Cart.Load;System.Threading!Monitor.Wait`],
    ["a Ruby request", `${PUMA};show at app/carts.rb:3;sleep [c function]`],
  ])("lacks %s", (_, stack) => {
    expect(idlePartOf(stack)).toBe(0);
  });

  it.each([
    ["block:delay:nanoseconds:contentions:count", 5],
    ["mutex:contentions:count:contentions:count", 5],
    ["process_cpu:cpu:nanoseconds:cpu:nanoseconds", 0],
    ["goroutine:goroutine:count:goroutine:count", 0],
  ])("in %s is %d", (type, want) => {
    expect(idlePartOf("main.worker;runtime.selectgo", type)).toBe(want);
  });
});
