// The Debian packages that an image contains parts of, for any architecture, from the archive of one release whatever
// this machine runs.
// @reads tree
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Architecture } from "../package/identity.ts";
import { requireTools, run } from "../package/tools.ts";

export const debianRelease = "bookworm";
const keyring = "/usr/share/keyrings/debian-archive-keyring.gpg";

/**
 * Lines for apt with the mirrors that this machine uses, whatever its own release is.
 * @throws {Error} if there are none
 */
async function debianSources(): Promise<string[]> {
  const format = "$(REPO_URI) $(RELEASE) $(COMPONENT)";
  const targets = ["indextargets", "--format", format, "Created-By: Packages"];
  const found = (await run("apt-get", targets)).matchAll(/^(\S+) [a-z]+(-updates|-security|) main$/gm);
  const lines = [...found].map(
    ([, mirror, suite]) => `deb [signed-by=${keyring}] ${mirror} ${debianRelease}${suite} main\n`,
  );
  if (lines.length > 0) return [...new Set(lines)];
  throw new Error("Cannot find Debian's archive among the sources of apt: run this on a Debian machine");
}

export interface DebianPackage {
  readonly name: string;
  readonly version: string;
  /** Its control file. */
  readonly control: string;
  /** Where it is unpacked. */
  readonly directory: string;
}

/**
 * Newest versions of the packages, checked by apt's signatures.
 * @param work directory for this architecture; lists of apt are kept there
 */
export async function debianPackages(
  names: readonly string[],
  { machine, work }: { readonly machine: Architecture; readonly work: string },
): Promise<DebianPackage[]> {
  requireTools(["apt-get", "dpkg-deb"]);
  const state = join(work, "apt");
  const archives = join(work, "archives");
  await rm(archives, { recursive: true, force: true });
  for (const directory of ["lists/partial", "cache/archives/partial"]) {
    await mkdir(join(state, directory), { recursive: true });
  }
  await mkdir(archives, { recursive: true });
  await writeFile(join(state, "sources.list"), (await debianSources()).join(""));
  await writeFile(join(state, "status"), "");
  const options = [
    `Dir::State=${state}`,
    `Dir::State::status=${state}/status`,
    `Dir::Cache=${state}/cache`,
    `Dir::Etc::sourcelist=${state}/sources.list`,
    "Dir::Etc::sourceparts=-",
    `APT::Architecture=${machine.deb}`,
    `APT::Architectures=${machine.deb}`,
    "Acquire::Languages=none",
    "Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false",
    // The directory may be one that apt's own user cannot enter.
    ...(process.getuid?.() === 0 ? ["APT::Sandbox::User=root"] : []),
  ].flatMap((option) => ["-o", option]);
  await run("apt-get", [...options, "-qq", "update"]);
  await run("apt-get", [...options, "-qq", "download", ...names], { cwd: archives });
  const files = (await readdir(archives)).filter((name) => name.endsWith(".deb")).sort();
  return Promise.all(files.map((file) => unpack(join(archives, file))));
}

async function unpack(archive: string): Promise<DebianPackage> {
  const directory = archive.replace(/\.deb$/, "");
  await run("dpkg-deb", ["--extract", archive, directory]);
  const control = await run("dpkg-deb", ["--field", archive]);
  const field = (name: string): string => new RegExp(`^${name}: (.+)$`, "m").exec(control)?.[1] ?? "unknown";
  return { name: field("Package"), version: field("Version"), control, directory };
}
