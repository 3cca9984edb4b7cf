// `npm run release [-- --out <dir>] [--signing-key <key>]`: creates dist/release/<version> with the deb, rpm, tarball
// and image of each architecture, the npm packages, source maps, an SBOM, a report of the checks and SHA256SUMS. With
// a key, the directory is also a repository for apt and dnf. See docs/how-to/release.md.
import { readFile, writeFile } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { formatCommit } from "./build/commit.ts";
import { buildFromSource } from "./build.ts";
import { buildImage } from "./image/build-image.ts";
import { buildPackage, packageFormats } from "./package/build-package.ts";
import { type Architecture, architectures, findMaintainer, identity, root } from "./package/identity.ts";
import { platformParts } from "./package/platform-parts.ts";
import { requireTools, run } from "./package/tools.ts";
import { formatCheckReport } from "./release/check-report.ts";
import { checkTree } from "./release/check-tree.ts";
import {
  bundledComponent,
  type Component,
  debianComponent,
  levelDbComponents,
  nodeComponents,
} from "./release/components.ts";
import { packClient } from "./release/pack-client.ts";
import { packSourceMaps } from "./release/pack-source-maps.ts";
import { type Staging, writeRelease } from "./release/release-directory.ts";
import { repositoryTools, writeRepositories } from "./release/repositories.ts";
import { type Artefact, formatSbom } from "./release/sbom.ts";
import { SigningKey } from "./release/signing-key.ts";
import { CachedChecks } from "./test/cached-checks.ts";
import { CommitRecords } from "./test/commit-records.ts";
import { listFullSteps } from "./test/full-steps.ts";

interface Build extends Staging {
  /** The output of `npm run build`. */
  readonly dist: string;
  /** What its programs contain. */
  readonly bundled: readonly Component[];
  readonly epoch: number;
}

/** Checked first, so that a missing tool does not fail the release after minutes. */
function requireAllTools(): void {
  const others = architectures.filter(({ node }) => node !== process.arch);
  const cross = others.flatMap(({ gnu, rpm }) => [`${gnu}-g++`, `${gnu}-strip`, `qemu-${rpm}-static`]);
  requireTools(["apt-get", "dpkg-deb", "rpmbuild", "strip", "npm", "tar", ...cross]);
}

function announce(artefact: Artefact): Artefact {
  console.log(`built ${basename(artefact.path)}`);
  return artefact;
}

async function buildArchitecture(machine: Architecture, build: Build): Promise<Artefact[]> {
  const work = join(build.work, machine.deb);
  const common = { ...build, machine, work, parts: await platformParts(machine, join(work, "parts")) };
  const programs = [...build.bundled, ...levelDbComponents(), ...nodeComponents(machine)];
  const image = await buildImage({ ...common, work: join(work, "image"), compression: "gzip" });
  const inImage = [...programs, ...image.packages.map(debianComponent)];
  const artefacts = [announce({ path: image.path, type: "container", contents: inImage })];
  const contents = [...programs, bundledComponent("node_modules/sd-notify")];
  for (const format of packageFormats) {
    const path = await buildPackage(format, { ...common, compression: "xz" });
    artefacts.push(announce({ path, type: "file", contents }));
  }
  return artefacts;
}

/** The appliance's contents leave out the dependencies that npm installs beside it. The client has none. */
async function buildNpmPackages(build: Build): Promise<Artefact[]> {
  const { outDir } = build;
  // Without scripts, npm would pack whatever an earlier build has left in dist/npm.
  await run("npm", ["pack", "--ignore-scripts=false", "--pack-destination", outDir], { cwd: root });
  const text = await readFile(join(root, "dist/npm/bundled-packages.json"), "utf8");
  const { appliance, client } = JSON.parse(text) as Record<"appliance" | "client", string[]>;
  const describe = (path: string, bundled: readonly string[]): Artefact =>
    announce({ path, type: "file", contents: bundled.map(bundledComponent) });
  return [
    describe(join(outDir, `etcd-appliance-${identity.version}.tgz`), appliance),
    ...Object.values(await packClient(build)).map((path) => describe(path, client)),
  ];
}

async function main(): Promise<void> {
  const { version } = identity;
  const { values } = parseArgs({ options: { out: { type: "string" }, "signing-key": { type: "string" } } });
  const target = resolve(values.out ?? join(root, "dist", "release", version));
  const commit = checkTree(root, version);
  const checkUnchanged = (): void => {
    if (checkTree(root, version).hash === commit.hash) return;
    throw new Error(`Cannot release ${version}: HEAD moved during the build; run the command again`);
  };
  const maintainer = findMaintainer();
  requireAllTools();
  const key = values["signing-key"] === undefined ? undefined : await SigningKey.find(values["signing-key"]);
  if (key !== undefined) requireTools(repositoryTools);
  await writeRelease({ root, target, key }, async (staging) => {
    console.log(`releasing ${version}, commit ${formatCommit(commit)}, maintainer ${maintainer}`);
    const records = new CommitRecords(root, staging.work);
    const cache = new CachedChecks({ root, commit: records, usesCache: true });
    const checks = formatCheckReport(records, listFullSteps({ scratch: staging.work, checks: cache }));
    console.log(checks);
    await writeFile(join(staging.outDir, "CHECKS.txt"), checks);
    const dist = join(staging.work, "programs");
    const mapsDir = join(staging.work, `etcd-appliance-${version}-source-maps`);
    const { bundled } = await buildFromSource(dist, { commit: formatCommit(commit), mapsDir });
    await writeFile(join(staging.outDir, `${basename(mapsDir)}.tar.gz`), await packSourceMaps(mapsDir, commit.epoch));
    // Fails early if the output is inside the tree and not ignored.
    checkUnchanged();
    const build = { ...staging, dist, bundled: bundled.map(bundledComponent), epoch: commit.epoch };
    const artefacts = await buildNpmPackages(build);
    // All must have ended before a failure removes their directory.
    for (const result of await Promise.allSettled(architectures.map((machine) => buildArchitecture(machine, build)))) {
      if (result.status === "rejected") throw result.reason;
      artefacts.push(...result.value);
    }
    if (key !== undefined) await writeRepositories(staging.outDir, key);
    await writeFile(join(staging.outDir, `etcd-appliance-${version}.cdx.json`), await formatSbom(artefacts, commit));
    checkUnchanged();
  });
  console.log(`release ${version} is in ${target}, ${key === undefined ? "unsigned" : `signed by ${key.fingerprint}`}`);
}

await main().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
