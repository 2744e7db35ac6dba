import { escapeHtml } from "../html/escape-html.ts";
import { NO_SUFFRAGE, type GroupView, type ListedNode } from "./group-view.ts";
import { ANY_TERM } from "./node-action.ts";
import { renderPage } from "../html/page-frame.ts";

const HEADINGS = ["Server", "State", "Term", "Leader", "Commit", "Applied", "Last", "Version", "Actions"];

/**
 * Renders the `/metastore-nodes` page, which shows the state of each node and provides forms for
 * changing the Raft group to those who may.
 */
export function renderNodesPage(view: GroupView, { hasForms } = { hasForms: true }): string {
  const rows = view.nodes.map((node) => nodeRow(node, hasForms ? actions(node, view) : "")).join("\n");
  const missing = view.missing
    .map((serverId) => missingRow(serverId, hasForms ? removal(serverId, view) : ""))
    .join("\n");
  const head = HEADINGS.map((heading) => `<th scope="col">${heading}</th>`).join("");
  const body = `${summary(view)}
${warnings(view)
  .map((warning) => `<p class="bad">${escapeHtml(warning)}</p>`)
  .join("\n")}
<section><h2>Nodes</h2>
<div class="wide" tabindex="0"><table><thead><tr>${head}</tr></thead>
<tbody>
${rows}
${missing}
</tbody></table></div></section>
${silentList(view)}
${hasForms ? addSection(view) : ""}
<section><h2>Details</h2>
${view.nodes.map(details).join("\n")}</section>
<p class="facts">${hasForms ? '<a href="metastore-client-test">Test a read</a>' : "Changing the group needs the role operate."}</p>`;
  return renderPage({ title: "Metastore nodes", body });
}

function addSection(view: GroupView): string {
  return `<section><h2>Add a node</h2>
<p>A new node first copies the log, and becomes a voter once it has caught up. A node that starts with an empty disk and knows its peers joins without being added here.</p>
<form method="post">${termField(view)}<input name="add" required placeholder="host:port or host:port/incarnation" aria-label="Server id"><button>Add</button></form></section>`;
}

function summary({ leader, term, nodes, missing }: GroupView): string {
  const facts = [
    leader ? `Leader ${leader.serverId}` : "No leader",
    ...(term === undefined ? [] : [`term ${term}`]),
    `${nodes.length} of ${nodes.length + missing.length} nodes responded`,
  ];
  return `<p class="facts">${escapeHtml(facts.join(" · "))}</p>`;
}

function warnings({ leader, term, nodes, missing }: GroupView): string[] {
  const terms = nodes.map((node) => `${node.serverId} ${node.term}`).join(", ");
  return [
    ...(leader
      ? []
      : [
          "No node is the leader. Until one is elected, no blocks can be registered and the group cannot be changed.",
        ]),
    ...(term !== undefined || nodes.length === 0
      ? []
      : [
          `The nodes report different terms (${terms}). Changes made here apply whatever the current term is.`,
        ]),
    ...(missing.length === 0 ? [] : [`Members that did not respond: ${missing.join(", ")}.`]),
  ];
}

function nodeRow(node: ListedNode, forms: string): string {
  const isBad = node.state !== "Leader" && node.state !== "Follower";
  const suffrage =
    node.suffrage === "Voter" ? "" : `<br><span class="facts">${suffrageText(node.suffrage)}</span>`;
  const cells = [
    `<th scope="row">${escapeHtml(node.serverId)}${suffrage}</th>`,
    `<td><span class="dot ${isBad ? "bad" : "good"}">${escapeHtml(node.state)}</span></td>`,
    number(node.term),
    `<td>${node.leaderId === "" ? "unknown" : escapeHtml(node.leaderId)}</td>`,
    ...[node.commitIndex, node.appliedIndex, node.lastIndex].map(number),
    `<td>${escapeHtml([node.version, node.revision].filter((part) => part !== "").join(" "))}</td>`,
    `<td>${forms}</td>`,
  ];
  return `<tr>${cells.join("")}</tr>`;
}

/** Renders the table row for a group member that did not respond. */
function missingRow(serverId: string, forms: string): string {
  return `<tr><th scope="row">${escapeHtml(serverId)}</th><td><span class="dot bad">no response</span></td><td colspan="6"></td><td>${forms}</td></tr>`;
}

function suffrageText(suffrage: string): string {
  if (suffrage === NO_SUFFRAGE) return "not a member";
  return suffrage === "Nonvoter" ? "learner" : escapeHtml(suffrage);
}

function actions({ serverId, suffrage }: ListedNode, view: GroupView): string {
  if (suffrage === NO_SUFFRAGE) return form(view, button("add", serverId, "Add"));
  const others = view.nodes.filter((node) => node.suffrage === "Voter" && node.serverId !== serverId);
  if (serverId === view.leader?.serverId) {
    return others.length === 0 ? "" : form(view, button("demote", serverId, "Step down"));
  }
  const promote = suffrage === "Voter" ? form(view, button("promote", serverId, "Make leader")) : "";
  return promote + removal(serverId, view);
}

/** The form is in a collapsed section, so that a single stray click cannot remove a node. */
function removal(serverId: string, view: GroupView): string {
  return `<details><summary>Remove …</summary>${form(view, button("remove", serverId, "Remove"))}</details>`;
}

function form(view: GroupView, inner: string): string {
  return `<form method="post">${termField(view)}${inner}</form>`;
}

function button(action: string, serverId: string, text: string): string {
  return `<button name="${action}" value="${escapeHtml(serverId)}">${text}</button>`;
}

function termField({ term }: GroupView): string {
  return `<input type="hidden" name="current-term" value="${term ?? ANY_TERM}">`;
}

function silentList({ silent }: GroupView): string {
  if (silent.length === 0) return "";
  const items = silent.map(
    ({ address, reason }) => `<dt>${escapeHtml(address)}</dt><dd>${escapeHtml(reason)}</dd>`,
  );
  return `<section><h2>Addresses that did not respond</h2><dl>${items.join("")}</dl></section>`;
}

function details(node: ListedNode): string {
  const facts: (readonly [string, string])[] = [
    ["address", node.address],
    ["peers", node.peers.map(({ serverId, suffrage }) => `${serverId} (${suffrage})`).join(", ")],
    ...node.stats,
  ];
  const items = facts.map(([name, value]) => `<dt>${escapeHtml(name)}</dt><dd>${escapeHtml(value)}</dd>`);
  return `<details><summary>${escapeHtml(node.serverId)}</summary><dl>${items.join("")}</dl></details>`;
}

function number(value: number): string {
  return `<td class="number">${value}</td>`;
}
