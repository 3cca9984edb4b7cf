// The programs' runtime environment: libraries, a shell, CA certificates, users and directories.
import { lstat, readdir, readFile, readlink } from "node:fs/promises";
import { join } from "node:path";
import { ownUser } from "../../src/server/container/index.ts";
import type { TarEntry } from "../package/tar.ts";
import type { DebianPackage } from "./debian-packages.ts";

/** Packages whose files are in the image. gcc-12-base has the licence of the three libraries before it. */
export const usedPackages = [
  "libc6",
  "libstdc++6",
  "libgcc-s1",
  "libatomic1",
  "gcc-12-base",
  "busybox-static",
  "ca-certificates",
  "base-files",
];

/** Of the C library only what Node loads: no converters between character sets, for example. */
const libraries =
  /\/(ld-linux[\w-]*|lib(c|m|dl|pthread|rt|resolv|nss_dns|nss_files|gcc_s|stdc\+\+|atomic))\.so\.[\d.]+$/;
const texts = /^usr\/share\/(doc\/[^/]+\/copyright|common-licenses\/[^/]+)$/;
const others = new Set(["bin/busybox", "usr/lib/os-release", "etc/os-release", "etc/debian_version"]);

/** Commands that scripts in manifests call. */
const commands = [
  "[",
  "awk",
  "basename",
  "cat",
  "chmod",
  "chown",
  "cp",
  "cut",
  "date",
  "df",
  "dirname",
  "du",
  "echo",
  "env",
  "expr",
  "false",
  "find",
  "getopt",
  "grep",
  "head",
  "hostname",
  "id",
  "ip",
  "kill",
  "ln",
  "ls",
  "mkdir",
  "mktemp",
  "mv",
  "nc",
  "netstat",
  "nslookup",
  "pidof",
  "ping",
  "printf",
  "ps",
  "pwd",
  "readlink",
  "realpath",
  "rm",
  "rmdir",
  "sed",
  "seq",
  "sh",
  "sleep",
  "sort",
  "stat",
  "sync",
  "tail",
  "tar",
  "tee",
  "test",
  "timeout",
  "touch",
  "tr",
  "true",
  "uname",
  "uniq",
  "vi",
  "wc",
  "wget",
  "which",
  "xargs",
];

/**
 * Where existing manifests put the data: upstream's working directory, Bitnami's volume, and the directories of
 * tutorials.
 */
const dataDirectories = ["var/lib/etcd", "bitnami/etcd/data", "etcd-data", "data"];

export async function systemFiles(packages: readonly DebianPackage[]): Promise<TarEntry[]> {
  const found = await Promise.all(packages.map(filesOf));
  const { uid, gid } = ownUser;
  return [
    ...found.flat(),
    ...(await caBundle(packages)),
    ...commands.map((name) => ({ kind: "link", path: `bin/${name}`, target: "busybox" }) as const),
    text("etc/passwd", `root:x:0:0:root:/root:/bin/sh\netcd:x:${uid}:${gid}:etcd:/var/lib/etcd:/bin/sh\n`),
    text("etc/group", `root:x:0:\netcd:x:${gid}:\n`),
    text("etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n"),
    // Scanners find here which packages to look up.
    ...packages.map(({ name, control }) => text(`var/lib/dpkg/status.d/${name}`, control)),
    // A platform that starts the image as a user of its own gives it group 0.
    ...dataDirectories.map((path) => ({ kind: "directory", path, mode: 0o770, owner: [uid, 0] }) as const),
    // A runtime mounts something there, also if the root file system is read-only.
    ...["dev", "proc", "run", "sys"].map((path) => ({ kind: "directory", path, mode: 0o755 }) as const),
    ...["hostname", "hosts", "resolv.conf"].map((name) => text(`etc/${name}`, "")),
    { kind: "directory", path: "tmp", mode: 0o1777 },
    { kind: "directory", path: "root", mode: 0o700 },
  ];
}

function text(path: string, content: string): TarEntry {
  return { kind: "file", path, mode: 0o644, content: Buffer.from(content) };
}

async function filesOf({ directory }: DebianPackage): Promise<TarEntry[]> {
  const names = (await readdir(directory, { recursive: true })).sort();
  const wanted = names.filter((path) => libraries.test(`/${path}`) || texts.test(path) || others.has(path));
  return Promise.all(
    wanted.map(async (path): Promise<TarEntry> => {
      const source = join(directory, path);
      const facts = await lstat(source);
      if (facts.isSymbolicLink()) return { kind: "link", path, target: await readlink(source) };
      return { kind: "file", path, mode: facts.mode & 0o777, content: await readFile(source) };
    }),
  );
}

/** As update-ca-certificates joins them. */
async function caBundle(packages: readonly DebianPackage[]): Promise<TarEntry[]> {
  const { directory } = packages.find(({ name }) => name === "ca-certificates")!;
  const source = join(directory, "usr/share/ca-certificates/mozilla");
  const names = (await readdir(source)).sort();
  const parts = await Promise.all(names.map((name) => readFile(join(source, name), "utf8")));
  return [text("etc/ssl/certs/ca-certificates.crt", parts.join(""))];
}
