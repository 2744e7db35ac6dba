/*
 * The JVM and its libraries name the classes that they generate after an address, a counter or a
 * random text. The same code would then be a different function in every process, so that pods do
 * not merge and a diff shows it as removed and added. We replace the variable part with `_`, which
 * is also Pyroscope's spelling for the few kinds that it handles.
 *
 * The compiler numbers lambdas and anonymous classes too. Those numbers tell the classes of one
 * build apart, so they are stored, and only {@link javaIdentity} drops them.
 *
 * The rules apply to function names in any language and any profiler's spelling, so each has to be
 * specific to Java. Each starts at a fixed text, which keeps their time linear.
 */

/** The address of a hidden class. The JDK's recorder adds a hash code, and JDK 8 has only that. */
const ADDRESS = String.raw`(?:[./+]0x[\da-fA-F]{8,40}|\+<hidden>)(?:[./]\d+)?`;
const END_OF_CLASS = String.raw`(?![\w$])`;

/** Each pattern's only group is the part to keep. */
const RULES = [
  // Some JVMs name a lambda's class after its method and a hash. GraalVM uses a long hash alone.
  String.raw`(\$\$Lambda\$[A-Za-z_][\w$]{0,200}\$)(?:\d{1,10}${ADDRESS}|\d{5,10}(?:[./]\d+)?)${END_OF_CLASS}`,
  String.raw`(\$\$Lambda)(?:\$[\da-f]{32,40}|\$?\d+)?(?:${ADDRESS}|[./](?:\d+|[\da-fA-F]{16}))?${END_OF_CLASS}`,
  String.raw`(LambdaForm\$[A-Z]{1,4}|InjectedInvoker|\$\$StringConcat|String\$Concat)\d*(?:${ADDRESS}|[./]\d+)${END_OF_CLASS}`,
  // Any other hidden class. A method must follow, since `libc.so+0x0001f000` is a native frame.
  String.raw`()${ADDRESS}(?=;?(?:\.|::)[A-Za-z_$<])`,
  String.raw`((?:^|reflect[./])Generated(?:Method|Constructor|SerializationConstructor)Accessor)\d+`,
  // A proxy is never an inner class, as `Till$Proxy2` is.
  String.raw`((?<![\w$]{2}|[^\WL])\$Proxy)\d+${END_OF_CLASS}`,
  String.raw`(jdk[./](?:proxy|MHProxy))\d+(?=[./])`,
  String.raw`(jfr[./]internal[./]handlers[./]EventHandler)\d[\d_-]*`,
  // CGLIB, and its copies in Spring, Guice and Mockito.
  String.raw`(\$\$(?:(?:Enhancer|FastClass|KeyFactory|BulkBean|Bean(?:Map|Copier|Generator))By[A-Za-z]{1,30}|SpringCGLIB)\$\$)[\w$]+`,
  String.raw`(CGLIB\$\w{1,200}\$)\d+${END_OF_CLASS}`,
  // Byte Buddy, and its users.
  String.raw`(\$(?:ByteBuddy|Hibernate(?:(?:Basic)?Proxy|Instantiator|AccessOptimizer)|MockitoMock|auxiliary)\$)(?:[A-Za-z\d]{7,16}|\d{1,6})(?!\w)`,
  String.raw`(\$(?:original|accessor)\$)(?![a-z]+\b)[A-Za-z\d]{7,8}(?!\w)`,
  // Spring Data.
  String.raw`(_(?:Accessor|Instantiator)_)[\da-z]{4,7}(?=\.(?:[gs]etProperty|newInstance|<))`,
  String.raw`(_\$\$_(?:jvst|javassist))[\da-f_]+${END_OF_CLASS}`,
].map((pattern) => new RegExp(pattern, "g"));

/** Most names with a `$` belong to ordinary inner classes. One pass tells that for all rules. */
const ANY_RULE = new RegExp(RULES.map(({ source }) => source).join("|"));

/** Every name that a rule matches contains one of these texts, which are cheap to search for. */
export const GENERATED_NAME_MARK =
  /\$|0x|\+<hidden>|Accessor|_Instantiator_|InjectedInvoker|jdk[./]proxy|MHProxy|EventHandler/;

/** Replaces the parts of a Java function's name that differ from one JVM to the next. */
export function stableJavaName(name: string): string {
  if (!GENERATED_NAME_MARK.test(name) || !ANY_RULE.test(name)) return name;
  return RULES.reduce((text, rule) => text.replace(rule, "$1_"), name);
}

/** Like {@link stableJavaName}, and also drops the numbers that differ between builds. */
export function javaIdentity(name: string): string {
  const stable = stableJavaName(name);
  if (!stable.includes("$")) return stable;
  // The rules are for Kotlin's lambdas, anonymous classes, and the closures of Groovy and Clojure.
  const lambdas = /$(?<=((?:\$lambda[$-]\d+)+))/u.exec(stable)?.[1];
  return withoutLambdaNumbers(lambdas ? `${stable.slice(0, -lambdas.length)}$lambda` : stable)
    .replaceAll(/\$\d+(?=[$.A-Z])/gu, "$$_")
    .replaceAll(/(_closure)\d+/gu, "$1")
    .replaceAll(/(\$[\w-]+?)__\d+(?=[$.])/gu, "$1");
}

/** Tells whether a {@link javaIdentity} is in a generated class that only passes calls on. */
export function isTrampoline(identity: string): boolean {
  return /\$\$(?:Lambda(?:\$[\w$]{1,200}\$)?|\w{0,40}(?:CGLIB|Guice)\$\$)_\./u.test(identity);
}

/** Drops the numbers and hashes that end the name of a lambda: `App.lambda$run$1a2b3c4d$1`. */
function withoutLambdaNumbers(name: string): string {
  const method = /\.(?:lambda|\$anonfun)\$([^.]*)$/u.exec(name)?.[1];
  if (method === undefined) return name;
  const parts = method.split("$");
  // A hash never comes last, so a last word such as `defaced` is kept.
  if (parts.at(-1) === "adapted") parts.pop();
  else if (!/^\d+$/u.test(parts.at(-1)!)) return name;
  const keptCount = 1 + parts.findLastIndex((part, i) => i === 0 || !/^(?:\d+|[\da-f]{7,8})$/u.test(part));
  if (keptCount === parts.length) return name;
  return name.slice(0, -method.length) + parts.slice(0, keptCount).join("$");
}
