// Runs the commands that etcdctl prints to copy files to other machines, which are directories here.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

const copyLine = /^ {2}tar -cC (\S+)\/([^/ ]+) (.+) \| ssh root@\S+ tar -xC \S+ && rm -r (.+)$/gm;

interface Machine {
  readonly name: string;
  /** Stands for /etc/etcd. */
  readonly directory: string;
}

export async function copyFiles(
  printed: string,
  { from, to }: { readonly from: Machine; readonly to: readonly Machine[] },
): Promise<void> {
  for (const [, parent, name, files, copies] of printed.matchAll(copyLine)) {
    const directory = to.find((one) => one.name === name)?.directory;
    assert.ok(directory !== undefined, `there should be nothing to copy to ${name}:\n${printed}`);
    await mkdir(directory, { recursive: true });
    const script = `tar -cC "$1" ${files} | tar -xC "$2" && rm -r ${copies}`;
    await promisify(execFile)("sh", ["-c", script, "sh", join(parent!, name!), directory]);
    if (!files!.includes("etcd.conf")) continue;
    // Real machines have the same paths; these share a file system.
    const conf = join(directory, "etcd.conf");
    await writeFile(conf, (await readFile(conf, "utf8")).replaceAll(from.directory, directory));
  }
}
