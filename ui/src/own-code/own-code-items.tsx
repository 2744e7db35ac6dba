import { codePrefixesOf, type Origin, parseFunctionName } from "@hearth/analysis";
import type { VNode } from "preact";

import { may } from "../api/config.ts";
import { MenuItem } from "../controls/menu.tsx";
import { showToast } from "../controls/toast.tsx";
import { setOwnCode } from "./own-code-prefixes.ts";

/** Menu items that mark a function's package or file, or nearby code, as the user's or not. */
export function OwnCodeItems({ name, origin }: { readonly name: string; readonly origin: Origin }): VNode[] {
  if (origin === "standard" || origin === "runtime" || !may("edit")) return [];
  // The items reverse the origin: a library becomes own code, and own code a library.
  const isOwn = origin === "library";
  const save = (prefix: string): void =>
    void setOwnCode(prefix, isOwn).then(
      () => showToast(`${prefix} is ${isOwn ? "now" : "no longer"} your code, for everyone in this tenant`),
      (error: Error) => showToast(`The correction was not saved: ${error.message}`),
    );
  const items = codePrefixesOf(parseFunctionName(name)).map((prefix) => (
    <MenuItem key={prefix} hint={prefix} onSelect={() => save(prefix)}>
      {isOwn ? "This is my code" : "This is not my code"}
    </MenuItem>
  ));
  return items.length > 0 ? [<hr key="" />, ...items] : [];
}
