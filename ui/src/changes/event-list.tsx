import { MAX_EVENTS } from "@hearth/reports/text/events";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

/** Shows the first events of a service, and a button that counts and shows the rest. */
export function EventList({ children }: { readonly children: readonly VNode[] }): VNode {
  const [maxCount, setMaxCount] = useState(MAX_EVENTS);
  return (
    <>
      {children.slice(0, maxCount)}
      {children.length > maxCount && (
        <small>
          <button class="link" onClick={() => setMaxCount(Infinity)}>
            Show {children.length - maxCount} more
          </button>
        </small>
      )}
    </>
  );
}
