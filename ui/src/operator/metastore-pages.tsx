/** The pages `/metastore-nodes` and `/metastore-client-test`. */
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { may } from "../api/config.ts";
import { Pane } from "../controls/pane.tsx";
import { Section } from "../server/section.tsx";
import type { Column } from "./columns.ts";
import {
  type Change,
  CHANGES,
  changesFor,
  factsOf,
  membershipOf,
  type NodeRow,
  warningsOf,
} from "./node-group.ts";
import { ANY_TERM, type GroupView, type NodeView, type ReadOutcome } from "./page-data.ts";
import { Action, postForm, Summary, Table, usePageJson } from "./widgets.tsx";

const COLUMNS: readonly Column<NodeRow>[] = [
  ["Server", (node) => node.serverId],
  [
    "State",
    ({ state = "No response" }) => (
      <span class={["Leader", "Follower"].includes(state) ? "good" : "bad"}>{state}</span>
    ),
  ],
  ["Membership", membershipOf],
  ["Term", (node) => node.term, "num"],
  ["Leader", (node) => (node.leaderId === "" ? "unknown" : node.leaderId)],
  ["Commit", (node) => node.commitIndex, "num"],
  ["Applied", (node) => node.appliedIndex, "num"],
  ["Last", (node) => node.lastIndex, "num"],
  ["Version", (node) => [node.version, node.revision].join(" ")],
];

export function MetastoreNodes(): VNode {
  return <Pane query={usePageJson<GroupView>("metastore-nodes")}>{(group) => <Group {...group} />}</Pane>;
}

function Group(group: GroupView): VNode {
  const { nodes, missing, silent, term = ANY_TERM } = group;
  const apply = (change: Change, serverId: string) =>
    postForm("metastore-nodes", { [change]: serverId, "current-term": String(term) });
  const button = (change: Change, { serverId }: NodeRow): VNode => {
    const label = CHANGES[change];
    const removal = {
      title: `Remove ${serverId}?`,
      text: "The node will no longer be a member of the group.",
      label,
    };
    const confirmation = change === "remove" ? removal : undefined;
    return <Action label={label} confirmation={confirmation} run={() => apply(change, serverId)} />;
  };
  const onAdd = (event: Event): void => {
    event.preventDefault();
    void apply("add", new FormData(event.target as HTMLFormElement).get("serverId") as string);
  };
  return (
    <>
      <Summary facts={factsOf(group)} warnings={warningsOf(group)} />
      <Section title="Nodes">
        <Table
          columns={COLUMNS}
          rows={[...nodes, ...missing.map((serverId) => ({ serverId }))]}
          otherwise="No node responded."
          actions={(node) => changesFor(node, group).map((change) => button(change, node))}
        />
      </Section>
      {silent.length > 0 && (
        <Section title="Addresses that did not respond">
          <Facts facts={silent.map(({ address, reason }) => [address, reason])} />
        </Section>
      )}
      {may("operate") && (
        <Section title="Add a node">
          <p class="intro">
            A new node first copies the log, and becomes a voter once it has caught up. A node that starts
            with an empty disk and knows its peers joins without being added here.
          </p>
          <form class="add-node" onSubmit={onAdd}>
            <label class="field grow">
              Server ID <input name="serverId" required placeholder="host:port or host:port/incarnation" />
            </label>
            <button class="button">Add</button>
          </form>
        </Section>
      )}
      <Section title="Details">{nodes.map(nodeDetails)}</Section>
      <p class="intro">
        {may("operate") ? (
          <a href="metastore-client-test">Test a read</a>
        ) : (
          "Changing the group needs the role operate."
        )}
      </p>
    </>
  );
}

function nodeDetails({ serverId, address, peers, stats }: NodeView): VNode {
  const peerList = peers.map((peer) => `${peer.serverId} (${peer.suffrage})`).join(", ");
  return (
    <div key={serverId} class="status-row">
      <details>
        <summary>{serverId}</summary>
        <Facts facts={[["address", address], ["peers", peerList], ...stats]} />
      </details>
    </div>
  );
}

function Facts({ facts }: { readonly facts: NodeView["stats"] }): VNode {
  return (
    <dl class="facts">
      {facts.map(([name, value]) => [<dt key="name">{name}</dt>, <dd key="value">{value}</dd>])}
    </dl>
  );
}

export function MetastoreClientTest(): VNode {
  const [outcome, setOutcome] = useState<ReadOutcome>();
  const elapsed = `${outcome?.elapsedMs.toFixed(1)} ms`;
  return (
    <>
      <p class="intro">
        Reads the commit index of the metastore, in the same way as queries do. The leader first has a
        majority of the <a href="metastore-nodes">nodes</a> confirm that it still leads.
      </p>
      <Action
        label="Read now"
        run={() => postForm<ReadOutcome>("metastore-client-test", {}).then(setOutcome)}
      />
      <div class="intro" role="status">
        {outcome?.type === "failed" && <p class="bad">{`Failed after ${elapsed}: ${outcome.reason}`}</p>}
        {outcome?.type === "responded" && (
          <p class="good">{`Responded after ${elapsed}: commit index ${outcome.commitIndex}, term ${outcome.term}`}</p>
        )}
      </div>
    </>
  );
}
