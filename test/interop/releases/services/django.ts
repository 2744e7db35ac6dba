import type { Random } from "@hearth/runtime";

import { below, pick, type Service } from "../service.ts";

const WORDS = ["printer", "invoice", "login", "refund", "broken", "slow", "cannot", "export", "account"];

function sentence(wordCount: number, random: Random): string {
  return Array.from({ length: wordCount }, () => pick(WORDS, random)).join(" ");
}

export const DJANGO: Service = {
  name: "django",
  tools: ["python3"],
  download: ["python3 -m venv venv", "venv/bin/pip install -r requirements.txt"],
  build: [],
  start: '"$INSTALLED/venv/bin/python" serve.py',
  sourceExtension: ".py",
  cpuProfileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  requestsPerSecond: 3,
  warmUpRequests: 50,
  endpoints: [
    { name: "queue", weight: 2, request: (random) => ({ path: `/queues/${below(4, random)}` }) },
    {
      name: "conversation",
      weight: 3,
      request: (random) => ({ path: `/tickets/${1 + below(200, random)}` }),
    },
    { name: "report", weight: 1, request: (random) => ({ path: `/reports/${below(4, random)}` }) },
    {
      name: "triage",
      weight: 2,
      request: (random) => ({
        path: "/triage",
        body: { customer: "ada@example.com", subject: sentence(7, random), text: sentence(300, random) },
      }),
    },
  ],
  regressions: [
    {
      name: "library-call",
      functionName: "policy_for",
      file: "tickets/sla.py",
      before: "    return POLICIES[ticket.priority]",
      after: `    from copy import deepcopy

    # Callers may adjust the policy for one customer.
    return deepcopy(POLICIES)[ticket.priority]`,
    },
    {
      name: "more-work",
      functionName: "find_duplicates",
      file: "tickets/triage.py",
      before: `    recent = Ticket.objects.order_by("-pk").values_list("pk", "subject")[:40]`,
      after: `    # Customers often write again after a few days.
    recent = Ticket.objects.order_by("-pk").values_list("pk", "subject")[:230]`,
    },
    {
      name: "quadratic",
      functionName: "frequent_customers",
      file: "tickets/reports.py",
      before: "    counts = Counter(ticket.customer for ticket in tickets)",
      after: `    counts = {}
    for ticket in tickets:
        same = [other for other in tickets if other.customer.lower() == ticket.customer.lower()]
        counts[ticket.customer] = len(same)`,
    },
    {
      name: "shared-helper",
      functionName: "redact",
      file: "tickets/text.py",
      before: `    return PHONE_NUMBER.sub("[hidden]", text)`,
      after: `    for project in range(90):
        text = re.sub(rf"\\bproject-{project}\\b", "[hidden]", text, flags=re.IGNORECASE)
    return PHONE_NUMBER.sub("[hidden]", text)`,
    },
  ],
};
