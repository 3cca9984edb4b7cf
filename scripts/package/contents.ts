// Every file of a package, and its content.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { etcdctl } from "../../src/bin/etcdctl/commands.ts";
import { etcdutl } from "../../src/bin/etcdutl/commands.ts";
import { completionScript, type Shell } from "../../src/platform/cli/completion/completion-script.ts";
import { launcher } from "../build/launcher.ts";
import { directoryEntries, type Entry, fileEntry, textEntry } from "./entries.ts";
import { type Architecture, findMaintainer, identity, root } from "./identity.ts";
import { backupPage } from "./man/backup-page.ts";
import { commandPage } from "./man/command-page.ts";
import { confPage, etcdPage, type PageDate } from "./man/settings-pages.ts";
import { manualFiles } from "./manual.ts";
import type { PlatformParts } from "./platform-parts.ts";

type Format = "deb" | "rpm";

export interface ContentsOptions {
  readonly format: Format;
  readonly machine: Architecture;
  /** The output of `npm run build`, whose platform-dependent parts are replaced. */
  readonly dist: string;
  readonly parts: PlatformParts;
  /** Seconds since 1970; the date of the packages. */
  readonly epoch: number;
}

const libDir = "usr/lib/etcd";
export const installedScripts: readonly string[] = [
  "has-upstream-data",
  "import-upstream-data",
  "make-compile-cache",
  "own-data",
  "prepare-host",
  "restore-files",
];
const notify = "node_modules/sd-notify/notify.node";
const licenses = "THIRD-PARTY-LICENSES";

export async function packageContents(options: ContentsOptions): Promise<Entry[]> {
  const parts = await Promise.all([
    programs(options),
    serviceFiles(),
    settingsFiles(options.format),
    completions(options.format),
    Promise.resolve(manualPages(options.epoch)),
    monitoring(),
    directoryEntries("usr/share/etcd/ansible", join(root, "packaging/ansible"), (name) => name.includes("__pycache__")),
    documents(options),
  ]);
  return parts.flat().sort((a, b) => (a.path < b.path ? -1 : 1));
}

async function programs({ dist, parts, machine }: ContentsOptions): Promise<Entry[]> {
  const bin = ["etcd", "etcdctl", "etcdutl"].map((name) =>
    textEntry(`usr/bin/${name}`, launcher(name, `/${libDir}`), 0o755),
  );
  const replaced = new Set(["node", "classic-level.node", "bcrypt.node", "crc32.node", notify, licenses]);
  const lib = await directoryEntries(
    libDir,
    join(dist, "lib", "etcd"),
    (name) => replaced.has(name) || name.startsWith("compile-cache"),
  );
  const scripts = installedScripts.map((name) => fileEntry(`${libDir}/${name}`, join(root, "packaging", name), 0o755));
  const saver = join(root, "packaging/save-bytecode.mjs");
  return [
    ...bin,
    ...(await Promise.all([...scripts, fileEntry(`${libDir}/save-bytecode.mjs`, saver)])),
    ...lib,
    { path: `${libDir}/node`, mode: 0o755, content: { file: parts.node } },
    { path: `${libDir}/classic-level.node`, mode: 0o644, content: { file: parts.classicLevel } },
    { path: `${libDir}/bcrypt.node`, mode: 0o644, content: { file: parts.bcrypt } },
    { path: `${libDir}/crc32.node`, mode: 0o644, content: { file: parts.crc32 } },
    { path: `${libDir}/${notify}`, mode: 0o644, content: { file: parts.sdNotify } },
    textEntry(`${libDir}/${licenses}`, await thirdPartyLicenses({ dist, machine })),
  ];
}

/** Those of the build, with the runtime of the machine that it is packed for. */
export async function thirdPartyLicenses(options: Pick<ContentsOptions, "dist" | "machine">): Promise<string> {
  const texts = await readFile(join(options.dist, "lib", "etcd", licenses), "utf8");
  return texts.replace(/^node-linux-\w+ /m, `node-linux-${options.machine.node} `);
}

/** Path in the package to path in the repository. */
const service: Readonly<Record<string, string>> = {
  "usr/lib/systemd/system/etcd.service": "systemd/etcd.service",
  "usr/lib/systemd/system/etcd@.service": "systemd/etcd@.service",
  "usr/lib/systemd/system/etcd-backup-changes.service": "systemd/etcd-backup-changes.service",
  "usr/lib/systemd/system/etcd-backup-changes@.service": "systemd/etcd-backup-changes@.service",
  "usr/lib/systemd/system/etcd-backup-retry.timer": "systemd/etcd-backup-retry.timer",
  "usr/lib/systemd/system/etcd-backup-retry@.timer": "systemd/etcd-backup-retry@.timer",
  "usr/lib/systemd/system/etcd-backup.service": "systemd/etcd-backup.service",
  "usr/lib/systemd/system/etcd-backup.timer": "systemd/etcd-backup.timer",
  "usr/lib/systemd/system/etcd-backup@.service": "systemd/etcd-backup@.service",
  "usr/lib/systemd/system/etcd-backup@.timer": "systemd/etcd-backup@.timer",
  "usr/lib/sysusers.d/etcd.conf": "systemd/etcd.sysusers.conf",
  "usr/lib/firewalld/services/etcd-cluster.xml": "packaging/firewalld/etcd-cluster.xml",
  "usr/lib/firewalld/services/etcd-metrics.xml": "packaging/firewalld/etcd-metrics.xml",
};

async function serviceFiles(): Promise<Entry[]> {
  return Promise.all(Object.entries(service).map(([path, file]) => fileEntry(path, join(root, file))));
}

/**
 * dpkg stops an upgrade to ask about a changed configuration file, also if `etcdctl init` has changed it. So the Debian
 * package carries the defaults elsewhere, and its scripts put them in place where no settings would be lost. rpm never
 * asks.
 */
function settingsFiles(format: Format): Promise<Entry[]> {
  const files = ["etcd.conf", "backup.conf"].map(async (name) => {
    const file = join(root, "etc", name);
    if (format === "deb") return fileEntry(`usr/share/etcd/defaults/${name}`, file);
    return { ...(await fileEntry(`etc/etcd/${name}`, file)), isConfiguration: true } as const;
  });
  return Promise.all(files);
}

async function completions(format: Format): Promise<Entry[]> {
  const zsh = format === "deb" ? "vendor-completions" : "site-functions";
  const places: readonly [Shell, (name: string) => string][] = [
    ["bash", (name) => `bash-completion/completions/${name}`],
    ["zsh", (name) => `zsh/${zsh}/_${name}`],
    ["fish", (name) => `fish/vendor_completions.d/${name}.fish`],
  ];
  const made = [etcdctl, etcdutl].flatMap((program) =>
    places.map(async ([shell, place]) =>
      textEntry(`usr/share/${place(program.name)}`, await completionScript(shell, program)),
    ),
  );
  return Promise.all(made);
}

/** The manual pages by file name, not yet compressed. */
export function pages(epoch: number): ReadonlyMap<string, string> {
  const date = new Date(epoch * 1000).toISOString().slice(0, 10);
  const dated: PageDate = { date, source: `etcd-appliance ${identity.version}` };
  return new Map([
    ["man1/etcdctl.1", commandPage(etcdctl, "ETCDCTL", dated)],
    ["man1/etcdutl.1", commandPage(etcdutl, "ETCDUTL", dated)],
    ["man5/etcd.conf.5", confPage(dated)],
    ["man8/etcd.8", etcdPage(dated)],
    ["man8/etcd-backup.8", backupPage(dated)],
  ]);
}

function manualPages(epoch: number): Entry[] {
  return [...pages(epoch)].map(([name, text]) => zipped(`usr/share/man/${name}`, text));
}

/** Node writes no time and no name into the header, so the result is reproducible. */
function zipped(path: string, text: string): Entry {
  return { path: `${path}.gz`, mode: 0o644, content: gzipSync(text, { level: 9 }) };
}

function monitoring(): Promise<Entry[]> {
  const files = ["prometheus/etcd-alerts.yml", "grafana/etcd.json"];
  return Promise.all(files.map((name) => fileEntry(`usr/share/etcd/${name}`, join(root, "packaging", name))));
}

async function documents({ format, epoch }: ContentsOptions): Promise<Entry[]> {
  const changes = await readFile(join(root, "CHANGELOG.md"), "utf8");
  const license = await readFile(join(root, "LICENSE"), "utf8");
  const doc = `usr/share/doc/${format === "rpm" ? identity.rpmName : identity.debName}`;
  const manual = [...(await manualFiles())].map(([name, content]): Entry => {
    return { path: `${doc}/${name}`, mode: 0o644, content };
  });
  if (format === "rpm") return [textEntry(`usr/share/licenses/${identity.rpmName}/LICENSE`, license), ...manual];
  const overrides = join(root, "packaging/deb/lintian-overrides");
  return [
    textEntry(`${doc}/copyright`, copyright),
    zipped(`${doc}/changelog`, changes),
    zipped(`${doc}/changelog.Debian`, debianChangelog(epoch)),
    ...manual,
    await fileEntry(`usr/share/lintian/overrides/${identity.debName}`, overrides),
  ];
}

const copyright = `Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Upstream-Name: etcd-appliance

Files: *
Copyright: 2026 The etcd-appliance authors
License: Apache-2.0

Files: usr/lib/etcd/node usr/lib/etcd/*.node usr/lib/etcd/*.js usr/lib/etcd/*.code usr/lib/etcd/*.cjs
Copyright: as stated for each in /usr/lib/etcd/THIRD-PARTY-LICENSES
License: third-party
 The runtime Node.js, the LevelDB, bcrypt, CRC and sd-notify modules, and the npm
 packages that are bundled into the programs. The licence of each of them, in
 full and with its copyright notices, is in
 /usr/lib/etcd/THIRD-PARTY-LICENSES.

License: Apache-2.0
 On Debian systems the text of the Apache License, version 2.0, is in
 /usr/share/common-licenses/Apache-2.0.
`;

function debianChangelog(epoch: number): string {
  const { debName, epoch: versionEpoch, version, release } = identity;
  const date = new Date(epoch * 1000).toUTCString().replace("GMT", "+0000");
  return `${debName} (${versionEpoch}:${version}-${release}) unstable; urgency=medium

  * Version ${version}; see changelog.gz for the changes.

 -- ${findMaintainer()}  ${date}
`;
}
