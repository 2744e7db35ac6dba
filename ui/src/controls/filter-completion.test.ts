import { expect, it } from "@jest/globals";

import { complete, completionAt, matchingChoices, type Completion } from "./filter-completion.ts";

/** In these tests, `^` stands for the caret. */
function at(text: string): Completion | undefined {
  return completionAt(text.replace("^", ""), text.indexOf("^"));
}

it.each([
  { text: "^", typed: "", choice: "region", want: 'region="^' },
  { text: "re^", typed: "re", choice: "region", want: 'region="^' },
  { text: "{k8^", typed: "k8", choice: "k8s.pod", want: '{"k8s.pod"="^' },
  { text: 'reg^oin!="eu"', typed: "reg", choice: "region", want: 'region^!="eu"' },
  { text: 'a="x,y", p^', typed: "p", choice: "pod", want: 'a="x,y", pod="^' },
  { text: 'a="1"^', typed: "", choice: "pod", want: 'a="1",pod="^' },
  { text: 'a="1"p^', typed: "p", choice: "pod", want: 'a="1",pod="^' },
  { text: "pod=^", label: "pod", typed: "", choice: "web", want: 'pod="web"^' },
  { text: "pod = w^", label: "pod", typed: "w", choice: "web", want: 'pod = "web"^' },
  { text: 'pod!="w^', label: "pod", typed: "w", choice: "web", want: 'pod!="web"^' },
  { text: 'pod="w^bb",a="1"', label: "pod", typed: "w", choice: "web", want: 'pod="web"^,a="1"' },
  { text: 'pod="^,a="1"', label: "pod", typed: "", choice: "web", want: 'pod="web"^,a="1"' },
  { text: 'pod=^"x"', label: "pod", typed: "", choice: "web", want: 'pod="web"^' },
  { text: '"k8s.pod"="a\\"^', label: "k8s.pod", typed: 'a"', choice: 'a"b', want: '"k8s.pod"="a\\"b"^' },
  { text: 'v=~"2^', label: "v", typed: "2", choice: "2.1", want: String.raw`v=~"2\\.1"^` },
])("$text becomes $want", ({ text, label, typed, choice, want }) => {
  const completion = at(text)!;
  expect([completion.label?.name, completion.typed]).toEqual([label, typed]);
  const completed = complete(completion, choice);
  expect(`${completed.text.slice(0, completed.caret)}^${completed.text.slice(completed.caret)}`).toBe(want);
});

it.each(["pod ^", "pod!^", "a b ^", 'a="1" b ^'])("nothing completes %s", (text) => {
  expect(at(text)).toBeUndefined();
});

it("choices that begin with the typed text come first, whatever its case", () => {
  const choices = ["a-web", "db", "web-10", "web-9"];
  expect(matchingChoices(at('pod="WE^')!, choices)).toEqual(["web-9", "web-10", "a-web"]);
});
