// Builds a package for Fedora, RHEL and their derivatives, with rpmbuild. The files already exist: the recipe only
// packs them.
import { copyFile, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PackageOptions } from "./deb.ts";
import { type Entry, readInstallScript, writeTree } from "./entries.ts";
import { findMaintainer, identity } from "./identity.ts";
import { requireTools, run } from "./tools.ts";

const payloads = { xz: "w6.xzdio", none: "w.ufdio" } as const;

/** Directories that belong to the package, unlike the system's directories that it only puts files into. */
const ownDirectories = [
  // Not /etc/etcd: rpm would change the mode and the owner of an existing one, which may protect keys.
  "/usr/lib/etcd",
  "/usr/share/etcd",
  `/usr/share/doc/${identity.rpmName}`,
  `/usr/share/licenses/${identity.rpmName}`,
];

function fileLine({ path, mode, isConfiguration }: Entry): string {
  const kind = isConfiguration
    ? "%config(noreplace) "
    : path.startsWith("usr/share/licenses/") || path.endsWith("THIRD-PARTY-LICENSES")
      ? "%license "
      : /^usr\/share\/(doc|man)\//.test(path)
        ? "%doc "
        : "";
  return `${kind}%attr(${mode.toString(8).padStart(4, "0")},root,root) "/${path}"`;
}

function directoryLines(entries: readonly Entry[]): string[] {
  const directories = new Set(ownDirectories);
  for (const { path } of entries) {
    const parts = `/${path}`.split("/").slice(0, -1);
    for (let depth = 2; depth <= parts.length; depth++) {
      const directory = parts.slice(0, depth).join("/");
      if (ownDirectories.some((own) => directory.startsWith(`${own}/`))) directories.add(directory);
    }
  }
  return [...directories].sort().map((directory) => `%dir %attr(0755,root,root) "${directory}"`);
}

/** @param recipe packaging/rpm/etcd.spec.in */
function rpmSpec(recipe: string, entries: readonly Entry[], epoch: number): string {
  const { rpmName, epoch: versionEpoch, version, release, summary, description } = identity;
  const maintainer = findMaintainer();
  const date = new Date(epoch * 1000).toUTCString().replace(/^(\w+), (\d+) (\w+) (\d+).*$/, "$1 $3 $2 $4");
  const values: Readonly<Record<string, string>> = {
    name: rpmName,
    epoch: String(versionEpoch),
    version,
    release: String(release),
    maintainer,
    summary: summary.charAt(0).toUpperCase() + summary.slice(1),
    description: description.join("\n"),
    files: [...directoryLines(entries), ...entries.map(fileLine)].join("\n"),
    changelog: `* ${date} ${maintainer} - ${versionEpoch}:${version}-${release}\n- Version ${version}; see CHANGELOG.md for the changes.`,
  };
  return recipe.replaceAll(/@(\w+)@/g, (whole, name: string) => values[name] ?? whole);
}

/** @returns the path of the package */
export async function buildRpm(options: PackageOptions): Promise<string> {
  // rpmbuild accepts no path with spaces, which `work` may have.
  const work = await mkdtemp(join(tmpdir(), "etcd-rpm-"));
  try {
    return await buildIn(work, options);
  } finally {
    await rm(work, { recursive: true });
  }
}

async function buildIn(
  work: string,
  { machine, entries, epoch, compression, outDir }: PackageOptions,
): Promise<string> {
  requireTools(["rpmbuild"]);
  const tree = join(work, "tree");
  await mkdir(tree, { recursive: true });
  await writeTree(tree, entries, epoch);
  const recipe = await readInstallScript("rpm/etcd.spec.in");
  const spec = join(work, "etcd.spec");
  await writeFile(spec, rpmSpec(recipe, entries, epoch));
  const defines = {
    _topdir: join(work, "top"),
    _dbpath: join(work, "db"),
    _sourcetree: tree,
    _buildhost: "localhost",
    _binary_payload: payloads[compression],
    use_source_date_epoch_as_buildtime: "1",
    clamp_mtime_to_source_date_epoch: "1",
    _build_id_links: "none",
    debug_package: "%{nil}",
    __os_install_post: "%{nil}",
  };
  const args = Object.entries(defines).flatMap(([name, value]) => ["--define", `${name} ${value}`]);
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(epoch), LC_ALL: "C.UTF-8", TZ: "UTC" };
  await run("rpmbuild", ["-bb", "--target", `${machine.rpm}-linux`, ...args, spec], { env });
  const name = `${identity.rpmName}-${identity.version}-${identity.release}.${machine.rpm}.rpm`;
  await copyFile(join(work, "top", "RPMS", machine.rpm, name), join(outDir, name));
  return join(outDir, name);
}
