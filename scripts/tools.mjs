// The entry point of `npm run tools`, which installs the programs that the suites need.
import { spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { rejectName, TOOLS_BIN, wantsHelp } from "./entry-points.mjs";
import { SUITES } from "./suites.mjs";

/**
 * The programs, each with its sources in order of preference.
 *
 * A program with a `version` gets a folder of its own, and a link in `TOOLS_BIN`. For the others,
 * we take whichever version the system has or offers, under any of the `names`.
 */
const TOOLS = {
  chromium: {
    names: ["chromium", "chromium-browser", "google-chrome"],
    sources: [apt("chromium"), aptWithoutUpdates("chromium")],
  },
  helm: { version: "4.2.0", sources: [conda("kubernetes-helm"), go("helm.sh/helm/v4/cmd/helm")] },
  kubeconform: { version: "0.8.0", sources: [go("github.com/yannh/kubeconform/cmd/kubeconform")] },
  // Debian 12 ships promtool in the server's package, and later systems ship it separately.
  // Building it takes minutes, so that is the last resort.
  promtool: {
    sources: [
      unpackedDeb("promtool"),
      unpackedDeb("prometheus"),
      goBuild("github.com/prometheus/prometheus@v0.305.0"),
    ],
  },
  prometheus: { sources: [unpackedDeb("prometheus")] },
  actionlint: {
    version: "1.7.12",
    sources: [conda("actionlint"), go("github.com/rhysd/actionlint/cmd/actionlint")],
  },
  // Alertmanager reads its templates from a system folder, so unpacking the package is not enough.
  "prometheus-alertmanager": { sources: [apt("prometheus-alertmanager")] },
  debuginfod: { sources: [apt("debuginfod")] },
  gnuplot: { sources: [apt("gnuplot-nox")] },
  haproxy: { sources: [apt("haproxy")] },
  radosgw: { sources: [apt("radosgw", "ceph-mon", "ceph-osd")] },
  versitygw: { version: "1.8.0", sources: [go("github.com/versity/versitygw/cmd/versitygw")] },
  "fake-gcs-server": { version: "1.56.1", sources: [go("github.com/fsouza/fake-gcs-server")] },
  "azurite-blob": { version: "3.37.0", sources: [npm("azurite")] },
};

/** The pause before each round of attempts. A round tries every source once. */
const PAUSES_MS = [0, 5_000, 30_000];
const COMMAND_TIMEOUT_MS = 600_000;

const USAGE = `Usage: npm run tools -- SUITE|PROGRAM...

Installs the programs that the named suites need, or single programs. It works on Debian and Ubuntu,
and uses apt-get, go, npm and, if you have it, micromamba. Chromium, Alertmanager, debuginfod,
gnuplot, haproxy and radosgw become system packages, which takes root or sudo. The others go to a
folder that only the npm scripts search:
${TOOLS_BIN}

${Object.entries(SUITES)
  .flatMap(([name, { tools }]) => (tools ? `  ${name.padEnd(12)}${tools.map(label).join(", ")}` : []))
  .join("\n")}`;

let hasPackageLists = false;
process.exitCode = await main(process.argv.slice(2));

async function main(names) {
  if (names.length === 0 || wantsHelp(names)) {
    console.log(USAGE);
    return 0;
  }
  const unknown = names.find((name) => !Object.hasOwn(SUITES, name) && !Object.hasOwn(TOOLS, name));
  if (unknown !== undefined) return rejectName("suite", unknown, SUITES);
  const missing = [];
  const programs = names.flatMap((name) => (Object.hasOwn(TOOLS, name) ? name : (SUITES[name].tools ?? [])));
  for (const name of new Set(programs)) if (!(await provide(name))) missing.push(name);
  if (missing.length > 0) console.error(`could not install: ${missing.join(", ")}`);
  return missing.length > 0 ? 1 : 0;
}

function label(name) {
  return [name, TOOLS[name].version].filter(Boolean).join(" ");
}

/** Installs a program unless it is there already, and returns whether it is there afterwards. */
async function provide(name) {
  const { version, sources } = TOOLS[name];
  const folder = join(dirname(TOOLS_BIN), `${name}-${version ?? "any"}`);
  const failures = [];
  for (const pauseMs of PAUSES_MS) {
    await sleep(pauseMs);
    for (const install of sources) {
      if (locate(name, folder) !== undefined) break;
      try {
        rmSync(folder, { recursive: true, force: true });
        mkdirSync(folder, { recursive: true });
        install({ name, version, folder });
      } catch (error) {
        failures.push(error.message);
        rmSync(folder, { recursive: true, force: true });
      }
    }
    const path = locate(name, folder);
    if (path !== undefined) {
      if (path.startsWith(folder)) link(path, join(TOOLS_BIN, name));
      console.log(`${label(name)}: ${path}`);
      return true;
    }
    console.error(`${label(name)} is not installed yet:\n${failures.splice(0).join("\n")}`);
    hasPackageLists = false;
  }
  return false;
}

function locate(name, folder) {
  const { version, names = [name] } = TOOLS[name];
  const systemFolders = version === undefined ? [...process.env["PATH"].split(delimiter), "/usr/sbin"] : [];
  return [
    ...(name === "chromium" ? [process.env["CHROMIUM_PATH"] ?? ""] : []),
    join(folder, "bin", name),
    ...names.flatMap((each) => systemFolders.map((system) => join(system, each))),
  ].find((path) => existsSync(path));
}

function link(target, path) {
  mkdirSync(dirname(path), { recursive: true });
  rmSync(path, { force: true });
  symlinkSync(target, path);
}

function apt(...args) {
  return () => {
    updatePackageLists();
    aptGetAsRoot("install", "--yes", "--no-install-recommends", ...args);
  };
}

/** Takes the version in the system's release, in case a mirror lacks the latest security update. */
function aptWithoutUpdates(debName) {
  return () => {
    const codename = run(["sh", "-c", ". /etc/os-release && echo $VERSION_CODENAME"]).trim();
    apt("--target-release", codename, debName)();
  };
}

/** Takes one program out of a system package. Installing the package could start a server. */
function unpackedDeb(debName) {
  return ({ name, folder }) => {
    updatePackageLists();
    run(["apt-get", "download", debName], { cwd: folder });
    run(["dpkg-deb", "--extract", readdirSync(folder)[0], "files"], { cwd: folder });
    mkdirSync(join(folder, "bin"));
    copyFileSync(join(folder, "files", "usr", "bin", name), join(folder, "bin", name));
    rmSync(join(folder, "files"), { recursive: true });
  };
}

function conda(packageName) {
  return ({ version, folder }) => {
    // micromamba refuses to create an environment in a folder that exists.
    rmSync(folder, { recursive: true });
    const wanted = `${packageName}=${version}`;
    run(["micromamba", "create", "--yes", "--prefix", folder, "--channel", "conda-forge", wanted]);
  };
}

function go(packagePath) {
  return ({ version, folder }) =>
    run(["go", "install", `${packagePath}@v${version}`], { env: goEnvironment(folder) });
}

/** Builds a program from a module that `go install` rejects, because it replaces dependencies. */
function goBuild(module) {
  return ({ name, folder }) => {
    const { Dir } = JSON.parse(run(["go", "mod", "download", "-json", module], { cwd: folder }));
    run(["go", "install", `./cmd/${name}`], { cwd: Dir, env: goEnvironment(folder) });
  };
}

function goEnvironment(folder) {
  // Without cgo, the programs need no C compiler, and also run in the images of
  // test/deploy/kubernetes.
  return { ...process.env, GOBIN: join(folder, "bin"), CGO_ENABLED: "0", GOWORK: "off" };
}

function npm(packageName) {
  return ({ version, folder }) =>
    run(["npm", "install", "--global", "--prefix", folder, "--ignore-scripts", `${packageName}@${version}`]);
}

function updatePackageLists() {
  if (hasPackageLists) return;
  try {
    aptGetAsRoot("update");
    hasPackageLists = true;
  } catch (error) {
    // One unreachable repository fails the update, although the package may be in another one.
    console.error(error.message);
  }
}

function aptGetAsRoot(...args) {
  const sudo = process.getuid?.() === 0 ? [] : ["sudo"];
  const patience = ["-o", "Acquire::Retries=3", "-o", "DPkg::Lock::Timeout=120"];
  run([...sudo, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", ...patience, ...args]);
}

/** Runs a command and returns its output. If it fails, the error includes the end of its output. */
function run([program, ...args], options = {}) {
  const { status, error, stdout, stderr } = spawnSync(program, args, {
    encoding: "utf8",
    maxBuffer: 2 ** 26,
    timeout: COMMAND_TIMEOUT_MS,
    ...options,
  });
  if (status === 0) return stdout;
  const reason = error?.message ?? `${stdout}${stderr}`.trim().split("\n").slice(-10).join("\n");
  throw new Error(`${[program, ...args].join(" ")} failed: ${reason}`);
}
