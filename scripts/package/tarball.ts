// The tarball, with the layout of upstream's releases: one directory with etcd, etcdctl and etcdutl. They are hard
// links of one executable.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { thirdPartyLicenses } from "./contents.ts";
import { buildExecutable, type ExecutableOptions } from "./executable.ts";
import { identity, root } from "./identity.ts";
import { manualFiles } from "./manual.ts";
import { createTar, type TarEntry } from "./tar.ts";

interface TarballOptions extends ExecutableOptions {
  /** Seconds since 1970; the date of all files. */
  readonly epoch: number;
  /** Without compression it is still in gzip's format. */
  readonly isCompressed: boolean;
  readonly outDir: string;
}

/** @returns its path @throws {Error} */
export async function buildTarball(options: TarballOptions): Promise<string> {
  const { machine, epoch, isCompressed, outDir } = options;
  const top = `etcd-appliance-v${identity.version}-linux-${machine.deb}`;
  const file = (name: string, content: Buffer, mode = 0o644): TarEntry => ({
    kind: "file",
    path: `${top}/${name}`,
    mode,
    content,
  });
  const entries: TarEntry[] = [
    file("etcd", await readFile(await buildExecutable(options)), 0o755),
    { kind: "hard link", path: `${top}/etcdctl`, mode: 0o755, target: `${top}/etcd` },
    { kind: "hard link", path: `${top}/etcdutl`, mode: 0o755, target: `${top}/etcd` },
    file("LICENSE", await readFile(join(root, "LICENSE"))),
    ...[...(await manualFiles())].map(([name, content]) => file(name, content)),
    file("THIRD-PARTY-LICENSES", Buffer.from(await thirdPartyLicenses(options))),
  ];
  const path = join(outDir, `${top}.tar.gz`);
  await writeFile(path, gzipSync(await createTar(entries, epoch), { level: isCompressed ? 6 : 0 }));
  return path;
}
