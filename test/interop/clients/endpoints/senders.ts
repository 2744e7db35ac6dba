/** These senders check what docs/guides/slow-endpoint.md says that each SDK can and cannot do. */
import { join } from "node:path";

import type { Expectation } from "../expectation.ts";
import type { Installation } from "../installation.ts";
import { JAVA_SNIPPET } from "../java-snippet.ts";
import type { RunnableSender } from "../senders.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const NODE_CPU = "process_cpu:cpu:nanoseconds:wall:nanoseconds";
const WALL = "wall:wall:nanoseconds:wall:nanoseconds";
const BLOCKED = "block:delay:nanoseconds:contentions:count";
const GOROUTINES = "goroutine:goroutine:count:goroutine:count";

const LABELED = { endpoint: "/export" };
const UNLABELED = { endpoint: "" };

const GO = installation("go", {
  tools: ["go"],
  download: ["go mod download"],
  build: ["go build -buildvcs=false"],
});
const JAVA = installation("java", {
  tools: ["java", "javac", "jar", "mvn"],
  download: ["rm -f agent.jar", JAVA_SNIPPET.download],
  build: ["javac -cp agent.jar Main.java", "jar cfe app.jar Main Main.class"],
});
const NODE = installation("node", { tools: ["node", "npm"], download: ["npm install"] });
const PYTHON = installation("python", {
  tools: ["python3"],
  download: ["python3 -m venv venv", "venv/bin/pip install pyroscope-io==2.0.1"],
});

export const ENDPOINT_SENDERS: readonly RunnableSender[] = [
  sender("go", GO, "./program", [
    seconds(1, CPU, /main\.burn$/u, LABELED),
    seconds(2, BLOCKED, /main\.(?:readChannel|lock)$/u, UNLABELED),
    seconds(0, BLOCKED, /main\.(?:sleep|readSocket)$/u),
    { profileType: GOROUTINES, path: /main\.(?:sleep|readSocket)$/u, labels: LABELED, amount: 2 },
  ]),
  sender("java", JAVA, JAVA_SNIPPET.run, [
    seconds(1, CPU, /Main\.burn$/u, LABELED),
    seconds(1, CPU, /Main\.inPool$/u, UNLABELED),
  ]),
  sender("java-wall", JAVA, `PYROSCOPE_PROFILER_EVENT=wall ${JAVA_SNIPPET.run}`, [
    seconds(2, WALL, /Main\.(?:sleep|readSocket)$/u, LABELED),
    running(/Main\.burn$/u, LABELED),
  ]),
  sender("node", NODE, "node main.js", [
    seconds(1, NODE_CPU, /:beforeAwait:\d+$/u, LABELED),
    seconds(2, NODE_CPU, /:afterAwait:\d+$/u, UNLABELED),
    { ...seconds(1, WALL, /:block:\d+$/u, LABELED), countsWaiting: true },
    seconds(0, WALL, /:sleep:\d+$/u),
  ]),
  sender("node-hook", NODE, "node main.js hook", [
    seconds(1, NODE_CPU, /:afterAwait:\d+$/u, LABELED),
    seconds(2, NODE_CPU, /:onBody:\d+$/u, UNLABELED),
  ]),
  sender("python-cpu", PYTHON, "venv/bin/python main.py", [
    running(/handle_request;burn$/u, LABELED),
    running(/in_pool$/u, UNLABELED),
    running(/other_task$/u, LABELED),
    seconds(0, CPU, /handle_request;sleep$/u),
  ]),
  sender("python-signal", PYTHON, "venv/bin/python main.py signal", [
    seconds(1, CPU, /handle_request;burn$/u, UNLABELED),
    seconds(1, CPU, /in_pool$/u, UNLABELED),
  ]),
  sender("python-waiting", PYTHON, "venv/bin/python main.py waiting", [
    seconds(1, CPU, /handle_request;sleep$/u, LABELED),
    seconds(0, CPU, /awaiting_task$/u),
  ]),
  sender("python-gil-only", PYTHON, "venv/bin/python main.py waiting gil-only", [
    seconds(0, CPU, /handle_request;sleep$/u),
  ]),
];

function installation(language: string, steps: Omit<Installation, "name" | "sourceDir">): Installation {
  return {
    name: `endpoints-${language}`,
    sourceDir: join(import.meta.dirname, "programs", language),
    ...steps,
  };
}

function sender(
  name: string,
  program: Installation,
  command: string,
  expectations: Expectation[],
): RunnableSender {
  return { name: `endpoints-${name}`, installation: program, commands: [command], expectations };
}

/** The allowance is for a few samples that catch a function on its way into a wait. */
function seconds(count: number, profileType: string, path: RegExp, labels = {}): Expectation {
  return { profileType, path, labels, amount: count * 1e9, allowance: 1e8 };
}

/** Expects a second of CPU time from a profiler that also counts waiting for a core. */
function running(path: RegExp, labels: Expectation["labels"]): Expectation {
  return { ...seconds(1, CPU, path, labels), countsWaiting: true };
}
