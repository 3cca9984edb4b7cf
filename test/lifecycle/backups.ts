// Continuous backups on one machine of a site, with encrypted copies elsewhere.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { lastRecorded } from "../admin/backup/recording.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { EtcdProcess } from "../support/etcd-process.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { ServerLog } from "../support/server-log.ts";
import type { Site } from "./site.ts";

const copyScript = `#!/bin/sh
bucket=$(dirname "$0")/bucket
case $1 in
put) cp "$2" "$bucket/.$3" && mv "$bucket/.$3" "$bucket/$3" ;;
list) ls "$bucket" ;;
get) cp "$bucket/$2" "$3" ;;
esac
`;

export class Backups {
  readonly log = new ServerLog();
  host: Host;
  readonly #site: Site;
  readonly #recipient: string;
  #recorder: EtcdProcess | undefined;

  static async start(site: Site): Promise<Backups> {
    const identity = await generateIdentity();
    mkdirSync(join(site.directory, "bucket"));
    writeFileSync(join(site.directory, "age.key"), identity);
    writeFileSync(join(site.directory, "copy"), copyScript, { mode: 0o755 });
    const backups = new Backups(site, await identityToRecipient(identity));
    await backups.startOn(site.members[0]!);
    return backups;
  }

  private constructor(site: Site, recipient: string) {
    this.#site = site;
    this.#recipient = recipient;
    this.host = site.members[0]!;
  }

  get directory(): string {
    return this.host.at("backups");
  }

  get identityFile(): string {
    return join(this.#site.directory, "age.key");
  }

  /** As backup.conf and the units set them. */
  get settings(): Record<string, string> {
    return {
      ETCD_BACKUP_MEMBER_FILE: this.host.at("etcd.conf"),
      ETCD_BACKUP_DIRECTORY: this.directory,
      ETCD_BACKUP_CONTINUOUS: "yes",
      ETCD_BACKUP_COPY_TO: join(this.#site.directory, "copy"),
      ETCD_BACKUP_ENCRYPT_TO: this.#recipient,
    };
  }

  /** Also after an upgrade, or when the machine with the backups is gone. */
  async startOn(host: Host): Promise<void> {
    await this.#recorder?.stop();
    this.host = host;
    const env = { ...process.env, ...host.env, ...this.settings };
    this.#recorder = new EtcdProcess([...this.#site.command("etcdctl"), "backup", "--follow"], { env, log: this.log });
  }

  async kill(): Promise<void> {
    await this.#recorder?.kill();
  }

  async awaitRecorded(revision: number): Promise<void> {
    const probe = async () => (await lastRecorded(this.directory)) >= revision;
    await eventually(`revision ${revision} is recorded`, probe, hangTimeout);
    assert.ok(this.#recorder!.isRunning, this.log.tail);
  }

  /** @returns its revision */
  async make(): Promise<number> {
    const { exit, stdout, stderr } = await this.host.tryCtl(["backup", "-w", "json"], this.settings);
    assert.equal(exit, 0, stderr);
    return JSON.parse(stdout).revision;
  }
}
