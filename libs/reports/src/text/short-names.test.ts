import { expect, it } from "@jest/globals";

import { shortNamesFor } from "./short-names.ts";

it.each([
  { names: ["app::Box<int>::open()", "app::Lid::open()"], want: ["Box::open", "Lid::open"] },
  { names: ["app::Box<int>::open()", "app::Box<int>::open()"], want: ["Box::open", "Box::open"] },
  {
    names: ["app::Box<int>::open()", "app::Box<char>::open()", "app::Lid::open()"],
    want: ["app::Box<int>::open()", "app::Box<char>::open()", "Lid::open"],
  },
])("a list of $names reads $want", ({ names, want }) => {
  expect(names.map(shortNamesFor(names))).toEqual(want);
});
