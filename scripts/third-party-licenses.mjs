// A bundle contains other people's code, whose licenses require their texts to be passed on.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const PACKAGE_FOLDER = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/u;
const LEGAL_FILE = /^(?:licen[cs]e|copying|notice|third.?party)/iu;
const COPYRIGHT_HEADER = /^\/\/ Copyright.*\n(?:\/\/.*\n)*/u;
const README_SECTION = /^(?:#+ Licen[cs]e\n|Licen[cs]e\n-+\n)[^#]*/mu;

/** Returns the license texts and notices of the packages that the given files belong to. */
export function thirdPartyLicenses(paths) {
  const byFolder = Map.groupBy(paths, (path) => PACKAGE_FOLDER.exec(path)?.[0]);
  byFolder.delete(undefined);
  const sections = new Set([...byFolder].map(([folder, files]) => sectionOf(folder, files)).sort());
  const introduction = "The files in dist/ and ui/dist/ contain code from these npm packages.\n";
  return [introduction, ...sections].join(`\n${"=".repeat(80)}\n`);
}

function sectionOf(folder, bundledFiles) {
  const { name, version, license, author } = JSON.parse(read(join(folder, "package.json")));
  const texts = textsIn(folder, LEGAL_FILE);
  if (texts.length === 0) {
    if (license === undefined) throw new Error(`${name} is bundled, but has no license`);
    const byline = author ? ` Its author is ${author.name ?? author}.` : "";
    texts.push(
      `This package has no license file, so we quote any notices in its README and its code.${byline}`,
      ...textsIn(folder, /^readme/iu).flatMap((text) => README_SECTION.exec(text) ?? []),
      ...new Set(bundledFiles.flatMap((path) => COPYRIGHT_HEADER.exec(read(path)) ?? []).sort()),
    );
  }
  return `${name} ${version}, licensed under ${license}\n\n${texts.map((text) => text.trim()).join("\n\n")}\n`;
}

function textsIn(folder, pattern) {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && pattern.test(entry.name))
    .map((entry) => read(join(folder, entry.name)))
    .sort();
}

function read(path) {
  return readFileSync(path, "utf8");
}
