import {
  parseLabelTemplate,
  parseSelector,
  type Label,
  type LabelTemplate,
  type Matcher,
} from "@hearth/labels";

/** A set of a tenant's series whose bytes are counted, limited and sampled together. */
export interface UsageGroup {
  /** The name with its placeholders expanded, such as `team/shop` for `team/${labels.team}`. */
  readonly name: string;
  /** The group's name as configured, before any placeholders are expanded. */
  readonly configuredName: string;
}

interface Rule {
  readonly configuredName: string;
  readonly template: LabelTemplate;
  readonly matchers: readonly Matcher[];
}

/** The compiled usage groups of a tenant. */
export class UsageGroups {
  readonly #rules: readonly Rule[];

  /**
   * Parses the name template and the selector of each group.
   *
   * @param selectors - the label selectors, keyed by group name. The selectors have already been
   *   validated as part of the tenant's limits.
   */
  constructor(selectors: Readonly<Record<string, string>>) {
    this.#rules = Object.entries(selectors).map(([configuredName, selector]) => ({
      configuredName,
      template: parseLabelTemplate(configuredName),
      matchers: parseSelector(selector),
    }));
  }

  /**
   * Returns the groups that a series belongs to, in the order they were configured.
   *
   * @remarks Matching is stricter than in queries, because the label must be present. For example,
   *   `{pod!="a"}` does not match a series that has no `pod` label.
   */
  of(labels: readonly Label[]): UsageGroup[] {
    const values = new Map(labels.map(({ name, value }) => [name, value]));
    const groups: UsageGroup[] = [];
    for (const { configuredName, template, matchers } of this.#rules) {
      if (!matchers.every((matcher) => matchesPresent(matcher, values))) continue;
      const name = template.expand(labels);
      if (name !== undefined) groups.push({ name, configuredName });
    }
    return groups;
  }
}

function matchesPresent(matcher: Matcher, values: ReadonlyMap<string, string>): boolean {
  const value = values.get(matcher.name);
  return value !== undefined && matcher.matches(value);
}
