import type { Tasks } from "./worker.ts";

/** The name of the worker's script, which the build fills in. */
declare const WORKER_SCRIPT: string;

export type TaskResult<Task extends keyof Tasks> = Awaited<ReturnType<Tasks[Task]>>;

/** Calls the tasks in `worker.ts`. The caller must stop the worker to release the file. */
export class ProfileWorker {
  readonly #worker = new Worker(new URL(WORKER_SCRIPT, import.meta.url), { type: "module" });
  /** Resolves to the reason why the worker will not respond anymore. */
  readonly #ended = Promise.withResolvers<string>();

  constructor() {
    this.#worker.addEventListener("error", () =>
      this.#ended.resolve("The parser could not be loaded. Reload the page and try again."),
    );
  }

  run<Task extends keyof Tasks>(task: Task, ...args: Parameters<Tasks[Task]>): Promise<TaskResult<Task>> {
    const { port1, port2 } = new MessageChannel();
    this.#worker.postMessage([task, args], [port2]);
    return new Promise<TaskResult<Task>>((resolve, reject) => {
      port1.addEventListener("message", ({ data }) =>
        "result" in data ? resolve(data.result) : reject(new Error(data.problem)),
      );
      port1.start();
      void this.#ended.promise.then((reason) => reject(new Error(reason)));
    }).finally(() => port1.close());
  }

  stop(): void {
    this.#worker.terminate();
    this.#ended.resolve("The file has been closed.");
  }
}
