import { describe, expect, it } from "@jest/globals";
import {
  buildCatalog,
  environmentName,
  loadSettings,
  SettingsError,
  sourceSettings,
  type LoadInput,
  type Setting,
} from "@hearth/config";

import { schemas } from "./settings.ts";

/** Examples of invalid values for each kind of setting. */
const INVALID: Readonly<Record<string, readonly string[]>> = {
  bool: ["yes", "2", "", "x".repeat(500)],
  int: ["many", "1.1", "-1", "99999999999999999999", "1e400", "0x10", ""],
  float: ["many", "-1", "1e400", "NaN", "Infinity", "1,5", ""],
  bytes: ["many", "1.1", "-1", "1XB", "99999999TiB", ""],
  duration: ["soon", "5", "-1s", "1000y", ""],
  yaml: ["5", "{"],
};

const catalog = buildCatalog({ source: sourceSettings, ...schemas });

interface Place {
  readonly place: string;
  /**
   * Returns the setting's name as it appears in error messages, or undefined if the setting cannot
   * be configured from this source.
   */
  readonly nameOf: (setting: Setting<unknown>) => string | undefined;
  readonly provide: (values: readonly (readonly [name: string, text: string])[]) => Partial<LoadInput>;
}

const PLACES: readonly Place[] = [
  {
    place: "a flag",
    nameOf: ({ flag }) => flag && `-${flag}`,
    provide: (values) => ({ argv: values.map(([name, text]) => `${name}=${text}`) }),
  },
  {
    place: "an environment variable",
    nameOf: environmentName,
    provide: (values) => ({ env: Object.fromEntries(values) }),
  },
  {
    place: "the configuration file",
    nameOf: ({ yaml }) => yaml,
    provide: (values) => ({ argv: ["-config.file=hearth.yaml"], readFile: () => fileWith(values) }),
  },
];

/**
 * Returns the text of a configuration file with the given values. The text is JSON, which is also
 * valid YAML.
 */
function fileWith(values: readonly (readonly [path: string, text: string])[]): string {
  const root: Record<string, unknown> = {};
  for (const [path, text] of values) {
    const keys = path.split(".");
    const last = keys.pop() ?? "";
    const section = keys.reduce((inner, key) => (inner[key] ??= {}) as Record<string, unknown>, root);
    section[last] = text;
  }
  return JSON.stringify(root);
}

function problemsFrom(given: Partial<LoadInput>): readonly string[] {
  try {
    loadSettings(schemas, {
      argv: [],
      env: {},
      readFile: () => "",
      versionText: "",
      modulesText: "",
      ...given,
    });
  } catch (error) {
    if (error instanceof SettingsError) return error.problems;
    throw error;
  }
  return [];
}

/**
 * Returns a pattern for the expected error message. The message must name the setting, describe its
 * valid values, and quote the rejected value (truncated if it is long).
 */
function explanation(name: string, kind: string, text: string): RegExp {
  const given = kind === "yaml" ? "" : `.*, not ${literally(JSON.stringify(text.slice(0, 60)))}`;
  return new RegExp(`${literally(name)} must be ${given}`, "u");
}

function literally(text: string): string {
  return text.replaceAll(/[.+*?^$()[\]{}|\\]/gu, String.raw`\$&`);
}

describe.each(PLACES)("an empty -target in $place", ({ nameOf, provide }) => {
  it.each(["", ",", " "])("is refused: %j", (text) => {
    const name = nameOf(schemas.process.fields.target) ?? "";
    expect(problemsFrom(provide([[name, text]]))).toEqual([
      expect.stringMatching(/^-target must not be empty: .*all, /u),
    ]);
  });
});

describe.each(PLACES)("an invalid value in $place", ({ nameOf, provide }) => {
  it.each(Object.entries(INVALID).flatMap(([kind, texts]) => texts.map((text) => ({ kind, text }))))(
    "is reported for each $kind setting: $text",
    ({ kind, text }) => {
      const names = catalog.entries
        .filter(({ setting }) => setting.kind.name === kind)
        .map(({ setting }) => nameOf(setting))
        .filter((name) => name !== undefined);
      const problems = problemsFrom(provide(names.map((name) => [name, text])));
      const wanted = names.map((name) => expect.stringMatching(explanation(name, kind, text)));
      expect(problems).toEqual(expect.arrayContaining(wanted));
      expect(problems).toHaveLength(names.length);
    },
  );
});
