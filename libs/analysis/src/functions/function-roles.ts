import { isDispatcher } from "../names/dispatchers.ts";
import type { FunctionName } from "../names/function-name.ts";
import { type IdleKind, idleKindOf } from "../names/idle-frames.ts";
import type { Origin } from "../names/known-code.ts";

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

/** `numberPairs` charges a stack to a caller by these roles. Lists are indexed by function. */
export class FunctionRoles {
  readonly parsedNames: FunctionName[] = [];
  readonly isOwn: boolean[] = [];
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
