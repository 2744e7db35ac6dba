import type { VersionLines } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";

import { vcs, withSession } from "./github-session.ts";

export interface SourceFile {
  readonly text: string;
  /** The file's page, if it comes from GitHub. */
  readonly url?: string;
  /** The file's path, if it comes from the user's folder. */
  readonly path?: string;
}

export function isOnGitHub({ repository = "" }: Json<VersionLines>): boolean {
  return /\bgithub\.com[:/]/iu.test(repository);
}

/** Fetches a file through the server, because the page itself may not contact GitHub. */
export async function fetchSource(
  { repository, gitRef, rootPath }: Json<VersionLines>,
  { file, functionName }: { readonly file: string; readonly functionName: string },
  signal: AbortSignal,
): Promise<SourceFile> {
  const request = { repositoryURL: repository, ref: gitRef, rootPath, localPath: file, functionName };
  const { content = "", URL: url = "" } = await withSession(() => vcs("getFile", request, signal));
  const bytes = Uint8Array.from(atob(content), (character) => character.charCodeAt(0));
  return { text: new TextDecoder().decode(bytes), url };
}
