import { escapeHtml } from "../html/escape-html.ts";

/**
 * The name of a form field for `POST /compaction`. Its value is the ID of a corrupt block that
 * should be deleted permanently.
 */
export const GIVE_UP = "give-up";

/**
 * Renders the "Give up" button, which deletes a corrupt block. Because the deletion cannot be
 * undone, the button is tucked inside a collapsed `<details>` element.
 */
export function giveUpForm(block: string): string {
  return `<details><summary>Give up</summary><form method="post" action="compaction"><button name="${GIVE_UP}" value="${escapeHtml(block)}">Delete the block and all data in it</button></form></details>`;
}
