import type { Cluster } from "./health.ts";

type RejectedSender = NonNullable<NonNullable<Cluster["rejected"]>["senders"]>[number];

const REASONS: Readonly<Record<string, { readonly title: string; readonly remedy: string }>> = {
  no_credentials: {
    title: "No token",
    remedy:
      "Give the agent a token as its Basic password. Some SDKs send it only if the user name is set too.",
  },
  invalid_token: {
    title: "Unknown or revoked token",
    remedy: "Check the agent’s token for typos, or give it a new one.",
  },
  expired_token: {
    title: "Expired token",
    remedy: "Give the agent a new token, or move the date “expires” in -auth.file.",
  },
  invalid_session: { title: "Ended session", remedy: "Send a token instead of a browser’s cookie." },
  wrong_tenant: {
    title: "Wrong tenant",
    remedy: "Correct the agent’s tenant ID, or add that tenant to the token in -auth.file.",
  },
  missing_role: {
    title: "Missing role",
    remedy: "Give the agent a token that has the role write in its tenant.",
  },
};

/** Says why a sender's credentials were rejected, what to do about it, and who the sender is. */
export function describeRejectedSender(
  sender: RejectedSender,
): Record<"title" | "remedy" | "origin", string> {
  const { reason = "", tokenName, address = "", forwardedFor, userAgent } = sender;
  const { title, remedy } = REASONS[reason] ?? { title: reason, remedy: "" };
  const route = forwardedFor ? `${forwardedFor} via ${address}` : address;
  return {
    title: tokenName ? `${title} (token “${tokenName}”)` : title,
    remedy,
    origin: userAgent ? `${route} (${userAgent})` : route,
  };
}
