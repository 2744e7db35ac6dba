// The entry point of `npm run generate -- release`. It records what later versions must keep.
import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";

import { temporaryFolder } from "../../support/temporary-folder.ts";
import { recordAnswers } from "./answers.ts";
import { runBuf } from "./buf.ts";
import { LINES, runCommands } from "./commands.ts";
import { filesOf, pack, ROOT, serve, tokenOf, VERSION } from "./frozen-release.ts";
import { currentNames } from "./names.ts";
import { TENANTS, writeData } from "./write-data.ts";

const files = filesOf(VERSION);
if (existsSync(files.folder)) {
  process.stderr.write(`${VERSION} is frozen already. If it has not been released, delete ${files.folder}\n`);
  process.exit(1);
}

const names = currentNames("promised");
const [written, served] = [temporaryFolder("written"), temporaryFolder("served")];
try {
  await writeData(written.path);
  cpSync(written.path, served.path, { recursive: true });
  await using server = await serve(served.path);
  const access = { url: server.url, token: tokenOf(served.path) };
  const answers = await recordAnswers(access, TENANTS);
  const outcomes = await runCommands(LINES, served.path, access);

  mkdirSync(files.folder, { recursive: true });
  await pack(written.path, files.data);
  await runBuf("build", ROOT, "--exclude-source-info", "--output", files.protobuf);
  writeFileSync(files.answers, `[\n${answers.map((each) => JSON.stringify(each)).join(",\n")}\n]\n`);
  writeFileSync(files.commands, `${JSON.stringify(outcomes, undefined, 2)}\n`);
  writeFileSync(files.names, `${names.join("\n")}\n`);
} finally {
  written.remove();
  served.remove();
}
