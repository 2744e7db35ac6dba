const CPP_ANONYMOUS = /^\(anonymous namespace\)::/u;
/** Matches the major version in a Go package path, such as the `/v2` in `example.com/x/v2/y`. */
const GO_VERSION = /^(.*?)\/v(?:[2-9]|[1-9]\d+)([./].*)$/su;

/**
 * Patterns that extract the short form of a function name, in languages other than Go. The first
 * pattern that matches is used.
 */
const SHORT_FORMS: readonly RegExp[] = [
  // For Java names, keep the class and method, and drop the package and arguments.
  /^(?:[a-z]\w*\.)*([A-Z][\w$]*\.(?:<init>|[a-z][\w$]*(?:\$\d+)?))(?:\(|$)/u,
  // For C++ names, keep the class and method, and drop the namespaces.
  /^(?:[_a-zA-Z]\w*::)+(_*[A-Z]\w*::~?[_a-zA-Z]\w*(?:<.*>)?)/u,
];

/** Shortens a function name for display by removing package paths and namespaces. */
export function shortFunctionName(name: string): string {
  const plain = name.replace(CPP_ANONYMOUS, "").replace(GO_VERSION, "$1$2");
  // A Go name has a dot after its package path. We look for the path only before the last dot,
  // because one pattern for both would search the rest of the name again after every slash.
  const beforeLastDot = plain.slice(0, Math.max(0, plain.lastIndexOf(".", plain.length - 2)));
  const goPath = /^(?:[\w.-]+\/)+(?=[^.])/u.exec(beforeLastDot)?.[0];
  if (goPath !== undefined) return plain.slice(goPath.length);
  for (const form of SHORT_FORMS) {
    const short = form.exec(plain)?.[1];
    if (short !== undefined) return short;
  }
  return plain;
}
