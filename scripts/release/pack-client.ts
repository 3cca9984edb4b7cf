// Packs the client library's package as an archive for npm, and as a git bundle. npm cannot install a subdirectory of a
// git URL, so the bundle has a tag whose tree is the package alone, to be pushed to any repository.
import { devNull } from "node:os";
import { join } from "node:path";
import { identity, root } from "../package/identity.ts";
import { run } from "../package/tools.ts";

interface Packing {
  readonly outDir: string;
  /** An existing directory for temporary files. */
  readonly work: string;
  /** The time of the commit, in seconds since 1970. */
  readonly epoch: number;
}

/** Packs what scripts/prepare.ts has built. The same files and time give the same results. */
export async function packClient({ outDir, work, epoch }: Packing): Promise<{ archive: string; bundle: string }> {
  const cwd = join(root, "dist", "npm", "client");
  const name = `etcd-appliance-client-${identity.version}`;
  const [archive, bundle] = [join(outDir, `${name}.tgz`), join(outDir, `${name}.bundle`)];
  await run("npm", ["pack", "--pack-destination", outDir], { cwd });
  const env = {
    PATH: process.env.PATH,
    GIT_DIR: join(work, "client.git"),
    GIT_WORK_TREE: cwd,
    GIT_CONFIG_GLOBAL: devNull,
    GIT_CONFIG_NOSYSTEM: "1",
    GIT_AUTHOR_DATE: `@${epoch} +0000`,
    GIT_COMMITTER_DATE: `@${epoch} +0000`,
  };
  const settings = ["user.name=etcd-appliance", "user.email=release@unset.invalid", "pack.threads=1"];
  const git = (...args: string[]) => run("git", [...settings.flatMap((one) => ["-c", one]), ...args], { cwd, env });
  const tag = `client-${identity.version}`;
  await git("init", "--quiet");
  await git("add", "--all");
  await git("commit", "--quiet", "--message", name);
  await git("tag", tag);
  await git("bundle", "create", bundle, tag);
  return { archive, bundle };
}
