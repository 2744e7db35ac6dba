/*
 * The JVM and its libraries name the classes that they generate after an address, a counter or a
 * random text. The same code would then be a different function in every process, so that pods do
 * not merge and a diff shows it as removed and added. We replace the variable part with `_`, which
 * is also Pyroscope's spelling for the few kinds that it handles.
 *
 * The rules apply to function names in any language and any profiler's spelling, so each has to be
 * specific to Java. Each starts at a fixed text, which keeps their time linear.
 */

/** The address of a hidden class. The JDK's recorder adds a hash code, and JDK 8 has only that. */
const ADDRESS = String.raw`(?:[./+]0x[\da-fA-F]{8,40}|\+<hidden>)(?:[./]\d+)?`;
const END_OF_CLASS = String.raw`(?![\w$])`;

/** Each pattern's only group is the part to keep. */
const RULES = [
  String.raw`(\$\$Lambda)(?:\$?\d+)?(?:${ADDRESS}|[./](?:\d+|[\da-fA-F]{16}))?${END_OF_CLASS}`,
  String.raw`(LambdaForm\$[A-Z]{1,4})\d*(?:${ADDRESS}|[./]\d+)${END_OF_CLASS}`,
  // Any other hidden class. A method must follow, since `libc.so+0x0001f000` is a native frame.
  String.raw`()${ADDRESS}(?=;?(?:\.|::)[A-Za-z_$<])`,
  String.raw`(reflect[./]Generated(?:Method|Constructor|SerializationConstructor)Accessor)\d+`,
  String.raw`(\$Proxy)\d+${END_OF_CLASS}`,
  String.raw`(jdk[./](?:proxy|MHProxy))\d+(?=[./])`,
  String.raw`(jfr[./]internal[./]handlers[./]EventHandler)\d[\d_-]*`,
  // CGLIB, and its copies in Spring, Guice and Mockito.
  String.raw`(\$\$(?:(?:Enhancer|FastClass|KeyFactory)By[A-Za-z]{1,30}|SpringCGLIB)\$\$)[\w$]+`,
  String.raw`(CGLIB\$\w{1,200}\$)\d+${END_OF_CLASS}`,
  // Byte Buddy, and its users.
  String.raw`(\$(?:ByteBuddy|Hibernate(?:Basic)?Proxy|HibernateInstantiator|MockitoMock|auxiliary)\$)[A-Za-z\d]{7,16}(?!\w)`,
  String.raw`(_\$\$_(?:jvst|javassist))[\da-f_]+${END_OF_CLASS}`,
].map((pattern) => new RegExp(pattern, "g"));

/** Most names with a `$` belong to ordinary inner classes. One pass tells that for all rules. */
const ANY_RULE = new RegExp(RULES.map(({ source }) => source).join("|"));

/** Every name that a rule matches contains one of these texts, which are cheap to search for. */
export const GENERATED_NAME_MARK = /\$|0x|\+<hidden>|Accessor|jdk[./]proxy|MHProxy|EventHandler/;

/** Replaces the parts of a Java function's name that differ from one JVM to the next. */
export function stableJavaName(name: string): string {
  if (!GENERATED_NAME_MARK.test(name) || !ANY_RULE.test(name)) return name;
  return RULES.reduce((text, rule) => text.replace(rule, "$1_"), name);
}
