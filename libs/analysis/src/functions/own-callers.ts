import { isDispatcher, wrapsApplication } from "../names/dispatchers.ts";
import type { FunctionName } from "../names/function-name.ts";
import type { CodeOrigins } from "../names/own-code.ts";
import type { CallNodes } from "../weighted-call-tree.ts";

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
  { origins, parsedNames }: Pick<CodeOrigins, "origins" | "parsedNames">,
): Uint32Array {
  const containerOf = parsedNames.map((parsed, i) =>
    origins[i] === "own" ? container(names[i]!, parsed) : undefined,
  );
  const isOwn = Uint8Array.from(origins, (origin) => Number(origin === "own"));
  const libraryOf = numberLibraries({ origins, parsedNames });
  const callers = new Uint32Array(parent.length);
  // The nearest named own frame, and the library frame that called the stack's first own frame.
  const named = new Uint32Array(parent.length);
  const framework = new Uint32Array(parent.length);
  const dispatches = names.map((text, i) => isOwn[i] === 0 && isDispatcher(text));
  // An unknown framework is recognized by the frames that have led to the middleware. Usually, the
  // middleware calls one of their functions again.
  const passesOn = (node: number): boolean => {
    if (libraryOf[name[node]!] === 0 || isOwn[name[parent[node]!]!] === 0) return false;
    const entry = framework[node]!;
    for (let hops = 0, at = entry; hops < MAX_CHAIN_PERIOD && at !== 0; hops++, at = parent[at]!)
      if (name[at] === name[node]) return true;
    return (
      entry !== 0 &&
      wrapsApplication({ library: parsedNames[name[entry]!]!.package, callee: names[name[node]!]! })
    );
  };
  for (let node = 1; node < parent.length; node++) {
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
    if (isOwn[current] === 0) continue;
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

/** Numbers the packages of library functions, from 1. Other functions get a 0. */
function numberLibraries({
  origins,
  parsedNames,
}: Pick<CodeOrigins, "origins" | "parsedNames">): Uint32Array {
  const numbers = new Map<string, number>();
  return Uint32Array.from(parsedNames, ({ package: library }, i) => {
    if (origins[i] !== "library") return 0;
    if (!numbers.has(library)) numbers.set(library, numbers.size + 1);
    return numbers.get(library)!;
  });
}

/**
 * Returns a test for the functions that can contain an anonymous one. Undefined if it has a name.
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
