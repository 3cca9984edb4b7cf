// The OCI image of one architecture, for `npm run image` and `npm run release`.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { insertNodeFlags } from "../../src/platform/base/index.ts";
import { bundleFiles } from "../build/bundle-programs.ts";
import { packageContents } from "../package/contents.ts";
import type { Entry } from "../package/entries.ts";
import { type Architecture, identity, root } from "../package/identity.ts";
import type { PlatformParts } from "../package/platform-parts.ts";
import type { TarEntry } from "../package/tar.ts";
import { type DebianPackage, debianPackages } from "./debian-packages.ts";
import { type ImageOptions, ociArchive } from "./oci-archive.ts";
import { systemFiles, usedPackages } from "./system-files.ts";

const repository = "etcd-appliance";

/** Package files that are only needed for systemd and package upgrades. */
const leftOut =
  /^usr\/lib\/etcd\/(node_modules\/sd-notify\/|(import-upstream-data|make-compile-cache|own-data|save-bytecode\.mjs)$)/;

const isInImage = ({ path }: Entry): boolean => /^usr\/(bin|lib\/etcd)\//.test(path) && !leftOut.test(path);

/** Where existing manifests expect the programs: first upstream's image, then Bitnami's. */
const links = {
  "usr/local/bin/etcdctl": "/usr/bin/etcdctl",
  "usr/local/bin/etcdutl": "/usr/bin/etcdutl",
  "opt/bitnami/etcd/bin/etcd": "/usr/local/bin/etcd",
  "opt/bitnami/etcd/bin/etcdctl": "/usr/bin/etcdctl",
  "opt/bitnami/etcd/bin/etcdutl": "/usr/bin/etcdutl",
  "opt/bitnami/scripts/etcd/run.sh": "/usr/local/bin/etcd",
} as const;

const entryScript = join(root, "packaging/container/etcd");

interface BuildOptions {
  readonly machine: Architecture;
  /** The output of `npm run build`. */
  readonly dist: string;
  readonly parts: PlatformParts;
  /** For intermediate files of this architecture. */
  readonly work: string;
  readonly epoch: number;
  readonly compression: ImageOptions["compression"];
  readonly outDir: string;
}

async function programFiles({ machine, dist, parts, work, epoch }: BuildOptions): Promise<TarEntry[]> {
  const entries = await packageContents({ format: "deb", machine, dist, parts, epoch });
  const fromPackage = entries.filter(isInImage).map(async ({ path, mode, content }): Promise<TarEntry> => {
    const bytes = Buffer.isBuffer(content) ? content : await readFile(content.file);
    return { kind: "file", path, mode, content: bytes };
  });
  const own = { "enter-container": join(root, "src/bin/enter-container.ts") };
  await bundleFiles({ root, entryPoints: own, outDir: work, plugins: [] });
  await writeFile(join(work, "enter-container.sh"), insertNodeFlags(await readFile(entryScript, "utf8")));
  const added = [
    ["usr/lib/etcd/enter-container.cjs", join(work, "enter-container.cjs"), 0o644],
    ["usr/local/bin/etcd", join(work, "enter-container.sh"), 0o755],
    ["opt/bitnami/scripts/etcd/healthcheck.sh", join(root, "packaging/container/healthcheck.sh"), 0o755],
    [`usr/share/doc/${repository}/copyright`, join(root, "LICENSE"), 0o644],
  ] as const;
  return [
    ...(await Promise.all(fromPackage)),
    ...(await Promise.all(
      added.map(async ([path, file, mode]): Promise<TarEntry> => {
        return { kind: "file", path, mode, content: await readFile(file) };
      }),
    )),
    ...Object.entries(links).map(([path, target]) => ({ kind: "link", path, target }) as const),
  ];
}

/** As in upstream's image: no entry point, so that a command is a program with its arguments. */
function buildImageConfig(versions: readonly string[]): object {
  return {
    Cmd: ["/usr/local/bin/etcd"],
    WorkingDir: "/var/lib/etcd",
    ExposedPorts: { "2379/tcp": {}, "2380/tcp": {} },
    // Data that an upstream image left in a volume is imported, and the original is kept.
    Env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "ETCD_IMPORT_UPSTREAM_DATA=true"],
    StopSignal: "SIGTERM",
    Labels: {
      "org.opencontainers.image.title": repository,
      "org.opencontainers.image.description": identity.summary,
      "org.opencontainers.image.version": identity.version,
      "org.opencontainers.image.licenses": "Apache-2.0",
      "etcd-appliance.debian-packages": versions.join(" "),
    },
  };
}

/** @returns the path of the image, and the Debian packages that it has files of */
export async function buildImage(options: BuildOptions): Promise<{ path: string; packages: DebianPackage[] }> {
  const { machine, work, epoch, compression, outDir } = options;
  const programs = await programFiles(options);
  const packages = await debianPackages(usedPackages, { machine, work });
  const isRuntime = ({ path }: TarEntry): boolean => path === "usr/lib/etcd/node";
  const archive = await ociArchive({
    machine,
    compression,
    epoch,
    name: `${repository}:${identity.version}`,
    // What changes least comes first: an upgrade transfers only the last one.
    layers: [
      { purpose: "parts of Debian", entries: await systemFiles(packages) },
      { purpose: "Node", entries: programs.filter(isRuntime) },
      { purpose: "etcd, etcdctl, etcdutl", entries: programs.filter((file) => !isRuntime(file)) },
    ],
    config: buildImageConfig(packages.map(({ name, version }) => `${name}=${version}`)),
  });
  const target = join(outDir, `${repository}_${identity.version}_${machine.deb}.tar`);
  await writeFile(target, archive);
  return { path: target, packages };
}
