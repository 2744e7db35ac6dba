import { readFileSync } from "node:fs";

const PAGE = new URL("../../../docs/getting-started/send-profiles.md", import.meta.url);

export const JAVA_SNIPPET = javaSnippet(readFileSync(PAGE, "utf8"));

/**
 * Extracts the Java snippet from the manual's page on sending profiles. The snippet's first
 * paragraph downloads the agent, and the second starts a program. Only the server's address and the
 * service name are replaced.
 */
export function javaSnippet(page: string): { download: string; run: string } {
  const code = /^### Java\s+```sh\n([^`]+)\n```/mu.exec(page)?.[1];
  const [download, run, ...rest] = code?.split("\n\n") ?? [];
  if (
    !download ||
    !run?.includes("=http://localhost:4040") ||
    !run.includes("=my-service") ||
    rest.length > 0
  ) {
    throw new Error(
      "the Java section of send-profiles.md must start with an sh block of two paragraphs: " +
        "the download, and a command that sends profiles of my-service to http://localhost:4040",
    );
  }
  return {
    download,
    run: run.replace("=http://localhost:4040", "=$SERVER_URL").replace("=my-service", "=$SERVICE"),
  };
}
