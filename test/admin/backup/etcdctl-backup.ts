import assert from "node:assert/strict";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import type { CommandResult } from "../../support/command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** A directory for backups, and etcdctl commands that use it. */
export class BackupPlace {
  readonly path: string;
  readonly metricsFile: string;

  private constructor(path: string) {
    this.path = path;
    this.metricsFile = `${path}.prom`;
  }

  static async make(t: TestContext): Promise<BackupPlace> {
    return new BackupPlace(join(await temporaryDirectory(t), "backups"));
  }

  at(path: string): BackupPlace {
    return new BackupPlace(path);
  }

  /** In this process. @param env settings, such as ETCD_BACKUP_KEEP */
  async run(
    endpoints: string,
    flags: readonly string[] = [],
    env: Readonly<Record<string, string>> = {},
    { interruptedBy }: { readonly interruptedBy?: Promise<unknown> } = {},
  ): Promise<CommandResult> {
    const io = fakeIo({
      env: { ETCDCTL_ENDPOINTS: endpoints, ETCD_BACKUP_METRICS_FILE: this.metricsFile, ...env },
    });
    void interruptedBy?.then(() => io.interrupt());
    const exit = await runEtcdctl(["backup", "--directory", this.path, ...flags], io);
    return { exit, stdout: io.stdoutText, stderr: io.stderrText };
  }

  /** The path of the new backup. */
  async backUp(
    endpoints: string,
    flags: readonly string[] = [],
    env: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const { exit, stdout, stderr } = await this.run(endpoints, flags, env);
    assert.equal(exit, 0, stderr);
    return /^Backup saved at (\S+\.db): revision \d+, /.exec(stdout)![1]!;
  }

  /** Everything in it except for locks and state files, sorted. */
  async names(): Promise<string[]> {
    return (await readdir(this.path))
      .filter((name) => !/^\.etcd-backup-(lock|changes-lock|cluster|recorder|not-copied)$/.test(name))
      .sort();
  }

  /** Values by name, without `etcd_backup_`. */
  async metrics(): Promise<Record<string, number>> {
    const text = await readFile(this.metricsFile, "utf8");
    const found = text.matchAll(/^etcd_backup_(\w+)\{directory="[^"]+"\} (\S+)$/gm);
    return Object.fromEntries([...found].map(([, name, value]) => [name!, Number(value)]));
  }

  /** Consents to copies in a place that has other backups. */
  async acceptPrefix(): Promise<this> {
    await mkdir(this.path, { recursive: true });
    await writeFile(join(this.path, "ACCEPT-PREFIX"), "");
    return this;
  }

  /** An old backup, whose contents do not matter. @returns its name */
  async putOld(name: string): Promise<string> {
    await writeFile(join(this.path, name), "as it was");
    return name;
  }
}
