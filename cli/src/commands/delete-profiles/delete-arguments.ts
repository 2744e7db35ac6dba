import { parseArgs } from "node:util";
import { commandLine } from "@hearth/config/command-line";
import {
  CREDENTIAL_OPTIONS,
  credentialsHelp,
  credentialsOf,
  DEFAULT_URL,
  type Credentials,
} from "../../client/connection.ts";

export type DeleteTask =
  | {
      readonly type: "delete";
      readonly selector: string;
      /**
       * The start of the range to delete, in Unix milliseconds, or 0 to start from the oldest
       * profile.
       */
      readonly startMs: number;
      /** The end of the range to delete, in Unix milliseconds, or 0 for the current time. */
      readonly endMs: number;
      readonly reason: string;
      readonly requestedBy: string;
      readonly isDryRun: boolean;
      readonly waits: boolean;
    }
  | { readonly type: "list" };

export type DeleteArguments =
  | { readonly type: "help" }
  | { readonly type: "wrong"; readonly problem: string }
  | {
      readonly type: "run";
      readonly server: WantedServer;
      readonly credentials: Credentials;
      readonly task: DeleteTask;
    };

/** Without a URL, the command looks for the server on this machine. */
export interface WantedServer {
  readonly url: string | undefined;
  readonly pid: string | undefined;
  readonly tenant: string;
}

const COMMAND = commandLine("delete-profiles");

export const DELETE_HELP = `Usage of delete-profiles:
Deletes profiles of a tenant. Queries no longer return them once the command has finished; their bytes are removed from
the bucket some time later (docs/delete-profiles.md). This cannot be undone.

  ${COMMAND} --selector '{service_name="shop", pod=~"web-.*"}' --start 2026-03-01T00:00:00Z \\
      --end 2026-03-02T00:00:00Z --reason "ticket 4711" [--dry-run] [--wait]
  ${COMMAND} --selector '{}' --reason "customer left"               all profiles of the tenant
  ${COMMAND} --list                                                 earlier requests and their progress

  --url URL            address of the server or its query frontend (default: the server that runs on this machine,
                       or else ${DEFAULT_URL})
  --server-pid PID     process ID of that server, if several run on this machine
  --tenant TENANT      tenant, sent as X-Scope-OrgID (default: the token's only tenant, or none)
${credentialsHelp("delete")}
  --selector SELECTOR  series to delete: those that satisfy all matchers. {} selects all series
  --start TIME         start of the range, inclusive: RFC 3339 or Unix milliseconds (default: the oldest profile)
  --end TIME           end of the range, exclusive (default and maximum: now)
  --reason TEXT        reason, recorded for audits
  --by NAME            name of the requester, recorded for audits (default: your user name)
  --dry-run            only shows how much would be deleted
  --wait               shows progress until the bytes are removed; Ctrl-C stops waiting but not the deletion
  --list               lists the tenant's deletions, newest first

Exit codes: 0 success, 1 failure, 2 invalid arguments.
`;

/**
 * Parses the command-line arguments of `delete-profiles`.
 *
 * @param user - the name to record as the requester if `--by` is not given.
 */
export function readDeleteArguments(argv: readonly string[], user: string): DeleteArguments {
  let values;
  try {
    ({ values } = parseArgs({
      // Messages write this flag with one dash, as the other commands take it.
      args: argv.map((argument) => argument.replace(/^-server-pid/u, "-$&")),
      options: {
        help: { type: "boolean", short: "h", default: false },
        url: { type: "string" },
        "server-pid": { type: "string" },
        tenant: { type: "string", default: "" },
        ...CREDENTIAL_OPTIONS,
        selector: { type: "string" },
        start: { type: "string", default: "0" },
        end: { type: "string", default: "0" },
        reason: { type: "string", default: "" },
        by: { type: "string", default: user },
        "dry-run": { type: "boolean", default: false },
        wait: { type: "boolean", default: false },
        list: { type: "boolean", default: false },
      },
    }));
  } catch (error) {
    return wrong((error as Error).message);
  }
  if (values.help) return { type: "help" };
  if (values.url !== undefined && !URL.canParse(values.url))
    return wrong(`--url is not a valid URL: ${values.url}`);
  const server = { url: values.url, pid: values["server-pid"], tenant: values.tenant };
  const credentials = credentialsOf(values);
  if (typeof credentials === "string") return wrong(credentials);
  if (values.list) return { type: "run", server, credentials, task: { type: "list" } };
  if (values.selector === undefined) return wrong("--selector is required; {} selects everything");
  if (values.reason === "" && !values["dry-run"])
    return wrong("--reason is required: it is recorded for audits");
  const startMs = timeOf(values.start);
  const endMs = timeOf(values.end);
  if (startMs === undefined)
    return wrong(`--start is neither RFC 3339 nor Unix milliseconds: ${values.start}`);
  if (endMs === undefined) return wrong(`--end is neither RFC 3339 nor Unix milliseconds: ${values.end}`);
  const { selector, reason, by: requestedBy, "dry-run": isDryRun, wait: waits } = values;
  const range = { selector, startMs, endMs };
  return {
    type: "run",
    server,
    credentials,
    task: { type: "delete", ...range, reason, requestedBy, isDryRun, waits },
  };
}

function wrong(problem: string): DeleteArguments {
  return { type: "wrong", problem: `${problem}; see --help` };
}

function timeOf(text: string): number | undefined {
  if (/^\d+$/u.test(text)) return Number(text);
  if (!/^\d{4}-\d{2}-\d{2}T/u.test(text)) return undefined;
  const ms = Date.parse(text);
  return Number.isNaN(ms) ? undefined : ms;
}
