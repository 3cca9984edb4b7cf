// Turns a directory of packages into a signed repository for both apt and dnf, which any web server can serve.
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../package/tools.ts";
import type { SigningKey } from "./signing-key.ts";

export const repositoryTools: readonly string[] = ["apt-ftparchive", "createrepo_c"];

/** A flat repository has its index beside the packages. apt verifies a deb by its checksum in the signed index. */
async function writeAptIndex(directory: string, key: SigningKey): Promise<void> {
  const list = (args: readonly string[]) => run("apt-ftparchive", [...args, "."], { cwd: directory });
  // Object stores do not resolve a "./" in a URL.
  const packages = (await list(["packages"])).replaceAll(/^Filename: \.\//gm, "Filename: ");
  await writeFile(join(directory, "Packages"), packages);
  // The origin must be the same in every release, or else apt asks for a confirmation.
  const release = await list(["-o", "APT::FTPArchive::Release::Origin=etcd-appliance", "release"]);
  await writeFile(join(directory, "Release"), release);
  await key.signInline(join(directory, "Release"), join(directory, "InRelease"));
}

/** dnf verifies the signatures of both the index and each rpm. */
async function writeDnfIndex(directory: string, key: SigningKey): Promise<void> {
  for (const name of await readdir(directory)) if (name.endsWith(".rpm")) await key.signRpm(join(directory, name));
  await run("createrepo_c", ["--quiet", "--no-database", "--general-compress-type", "gz", directory]);
  await key.signDetached(join(directory, "repodata/repomd.xml"));
}

/** Signs the rpm files in place, so take their checksums afterwards. */
export async function writeRepositories(directory: string, key: SigningKey): Promise<void> {
  await writeAptIndex(directory, key);
  await writeDnfIndex(directory, key);
  await key.exportPublicKey(join(directory, "etcd-appliance.asc"));
}
