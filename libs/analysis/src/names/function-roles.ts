import type { Memory } from "@hearth/columns";

import { isDispatcher, wrapsApplication } from "./dispatchers.ts";
import type { FunctionName } from "./function-name.ts";
import { type IdleKind, idleKindOf } from "./idle-frames.ts";
import type { Origin } from "./known-code.ts";
import type { CallNodes } from "../weighted-call-tree.ts";

/** All stacks of a runtime begin with these, so a stack is listed under the frame that follows. */
const THREAD_STARTS: ReadonlySet<string> = new Set([
  "runtime.goexit",
  "_start",
  "__libc_start_main",
  "__libc_start_call_main",
  "clone",
  "clone3",
  "__clone",
  "__clone3",
  "start_thread",
]);

/**
 * The facts about each function from which `numberPairs` decides which caller a stack is charged
 * to. An "own" function belongs to the profiled application, as opposed to a library or the
 * runtime. Lists are indexed by function.
 */
export class FunctionRoles {
  readonly parsedNames: FunctionName[] = [];
  readonly isOwn: boolean[] = [];
  /** Whether the function is one of {@link THREAD_STARTS}. */
  readonly isStart: boolean[] = [];
  /** Whether a web framework passes a request on through the function. */
  readonly dispatches: boolean[] = [];
  readonly idleKinds: IdleKind[] = [];
  /** The packages of library functions are numbered from 1. Other functions have a 0. */
  readonly libraryOf: number[] = [];
  readonly containerOf: ReturnType<typeof container>[] = [];
  readonly #libraries = new Map<string, number>();

  /** Appends the next function. */
  add(text: string, origin: Origin, parsed: FunctionName): void {
    const libraries = this.#libraries;
    if (origin === "library" && !libraries.has(parsed.package))
      libraries.set(parsed.package, libraries.size + 1);
    this.parsedNames.push(parsed);
    this.isOwn.push(origin === "own");
    this.isStart.push(THREAD_STARTS.has(text.replace(/^libc\.so\./u, "")));
    this.dispatches.push(origin !== "own" && isDispatcher(text));
    this.idleKinds.push(idleKindOf(text));
    this.libraryOf.push(origin === "library" ? libraries.get(parsed.package)! : 0);
    this.containerOf.push(origin === "own" ? container(text, parsed) : undefined);
  }
}

/**
 * Returns a test for the functions that can contain an anonymous one. Returns undefined if the
 * function `text` is not anonymous.
 */
function container(
  text: string,
  { syntax, file }: FunctionName,
): ((text: string, parsed: FunctionName) => boolean) | undefined {
  if (syntax === "script") {
    const isAnonymous = /:(?:\(anonymous\)|\{closure\}|<(?:lambda|genexpr|(?:list|set|dict)comp)>)$/u.test(
      text,
    );
    return isAnonymous ? (_, caller) => caller.file === file : undefined;
  }
  const method = text.replace(/\.(?:lambda|\$anonfun)\$/u, ".").replace(/\$lambda$/u, "");
  return method === text ? undefined : (caller) => caller === method;
}

/** The search for an anonymous function's container ends after this many own functions. */
const MAX_HOPS = 16;
/** A chain of middleware repeats its functions within this many frames. */
const MAX_CHAIN_PERIOD = 5;

/**
 * Returns, for each node, the node of the own function that its self value counts toward, or 0 if
 * its stack has no own code. That is the deepest own frame, unless it is anonymous. An anonymous
 * function counts toward the nearest named own caller that can contain it: one in the same file,
 * or for a Java lambda the method in its name. Without such a caller, it counts as itself.
 *
 * Own frames that have passed a request on to a framework are ignored from there on. Only the stack
 * itself decides, so the parts of a profile add up, and a spike cannot change the result.
 */
export function ownCallers(
  { names, parent, name }: CallNodes,
  { parsedNames, isOwn, dispatches, libraryOf, containerOf }: FunctionRoles,
  memory: Memory,
): Uint32Array {
  const callers = memory.uint32(parent.length);
  // The nearest named own frame, and the library frame that called the stack's first own frame.
  const named = memory.uint32(parent.length);
  const framework = memory.uint32(parent.length);
  // Tells whether an own middleware passes the request on at `node`, to a framework that we don't
  // know by name. The sign is that it calls one of the library functions that have led to it, as in
  // `next > ownMiddleware > next`.
  const passesOn = (node: number): boolean => {
    if (libraryOf[name[node]!] === 0 || !isOwn[name[parent[node]!]!]) return false;
    const entry = framework[node]!;
    for (let hops = 0, at = entry; hops < MAX_CHAIN_PERIOD && at !== 0; hops++, at = parent[at]!)
      if (name[at] === name[node]) return true;
    return (
      entry !== 0 &&
      wrapsApplication({ library: parsedNames[name[entry]!]!.package, callee: names[name[node]!]! })
    );
  };
  for (let node = 1, count = parent.length; node < count; node++) {
    const above = parent[node]!;
    const current = name[node]!;
    callers[node] = callers[above]!;
    named[node] = named[above]!;
    framework[node] = framework[above]!;
    if (dispatches[current] || passesOn(node)) callers[node] = named[node] = 0;
    if (libraryOf[current] !== 0) {
      if (callers[node] === 0) framework[node] = node;
      // A middleware has handed the request back, so it doesn't contain the handler that follows.
      else if (framework[node] !== 0 && libraryOf[name[framework[node]!]!] === libraryOf[current])
        named[node] = 0;
    }
    if (!isOwn[current]) continue;
    const contains = containerOf[current];
    callers[node] = node;
    if (!contains) {
      named[node] = node;
      continue;
    }
    for (let hops = 0, caller = named[above]!; hops < MAX_HOPS && caller !== 0; hops++) {
      if (contains(names[name[caller]!]!, parsedNames[name[caller]!]!)) {
        callers[node] = caller;
        break;
      }
      caller = named[parent[caller]!]!;
    }
  }
  return callers;
}
