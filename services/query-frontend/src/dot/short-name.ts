const CPP_ANONYMOUS = /^\(anonymous namespace\)::/u;
/** Matches the major version in a Go package path, such as the `/v2` in `example.com/x/v2/y`. */
const GO_VERSION = /^(.*?)\/v(?:[2-9]|[1-9]\d+)([./].*)$/su;

/**
 * Patterns that extract the short form of a function name, one per language. The first pattern that
 * matches is used.
 */
const SHORT_FORMS: readonly RegExp[] = [
  // Go: drop the package path.
  /^(?:[\w\-.]+\/)+([^.]+\..+)/u,
  // For Java names, keep the class and method, and drop the package and arguments.
  /^(?:[a-z]\w*\.)*([A-Z][\w$]*\.(?:<init>|[a-z][\w$]*(?:\$\d+)?))(?:\(|$)/u,
  // For C++ names, keep the class and method, and drop the namespaces.
  /^(?:[_a-zA-Z]\w*::)+(_*[A-Z]\w*::~?[_a-zA-Z]\w*(?:<.*>)?)/u,
];

/** Shortens a function name for display by removing package paths and namespaces. */
export function shortFunctionName(name: string): string {
  const plain = name.replace(CPP_ANONYMOUS, "").replace(GO_VERSION, "$1$2");
  for (const form of SHORT_FORMS) {
    const short = form.exec(plain)?.[1];
    if (short !== undefined) return short;
  }
  return plain;
}
