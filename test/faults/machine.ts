// A host whose server reports to a stand-in for systemd, and whose clock, disk, network and release a test can change.
import assert from "node:assert/strict";
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { applianceVersion } from "../../src/platform/base/index.ts";
import { DatagramReceiver } from "../../src/platform/host/testing/datagram-receiver.ts";
import type { Host } from "../support/hosts/host.ts";
import { ownCommand } from "../support/own-command.ts";

export const quotaBytes = 48 * 2 ** 20;
/** A sender blocks while ten notifications are unread. */
const receiveIntervalMs = 50;

export class Machine {
  readonly host: Host;
  readonly name: string;
  readonly metricsAddress: string;
  /** Apply from the next start on. */
  readonly settings: Record<string, string> = { ETCD_QUOTA_BACKEND_BYTES: String(quotaBytes) };
  /** The last STATUS= notification, which `systemctl status` would show. */
  status = "";
  #program = ownCommand("etcd");
  readonly #receiver: DatagramReceiver;
  readonly #timer: NodeJS.Timeout;

  constructor(host: Host, metricsAddress: string) {
    [this.host, this.name, this.metricsAddress] = [host, host.name, metricsAddress];
    this.setFaults({});
    this.setClock(0);
    this.#receiver = new DatagramReceiver(host.at("notify"));
    this.#timer = setInterval(() => {
      for (const text of this.#receiver.take()) this.status = /^STATUS=(.*)/m.exec(text)?.[1] ?? this.status;
    }, receiveIntervalMs);
  }

  /** For all programs on this machine. */
  get env(): Record<string, string> {
    const preload = `--require=${join(import.meta.dirname, "machine-faults.cjs")}`;
    return {
      TEST_CLOCK_FILE: this.host.at("clock"),
      TEST_FAULTS_FILE: this.host.at("faults"),
      APPLIANCE_NODE_OPTIONS: `${this.host.env.APPLIANCE_NODE_OPTIONS} ${preload}`,
    };
  }

  start(): void {
    const monitoring = {
      NOTIFY_SOCKET: this.#receiver.path,
      ETCD_LISTEN_METRICS_URLS: `http://${this.metricsAddress}`,
    };
    this.host.start({ ...this.env, ...monitoring, ...this.settings }, this.#program);
  }

  /** Like systemd, it also continues a stopped process. */
  async restart(): Promise<void> {
    const stopped = this.host.stop();
    this.host.signal("SIGCONT");
    await stopped;
    this.start();
  }

  /** See machine-faults.cjs. */
  setFaults(faults: { readonly diskDelayMs?: number; readonly blockedPort?: number }): void {
    this.#replace("faults", JSON.stringify(faults));
  }

  setClock(aheadMs: number): void {
    this.#replace("clock", String(aheadMs));
  }

  /** Installs the build under test with this release number, over that of an earlier call. */
  install(release: string): void {
    const [built, root] = [process.env.APPLIANCE_TEST_BUILD!, this.host.at("usr")];
    if (!this.#program[0].startsWith(root)) cpSync(built, root, { recursive: true, verbatimSymlinks: true });
    this.#program = [join(root, "bin/etcd")];
    rmSync(join(root, "lib/etcd/compile-cache"), { recursive: true, force: true });
    for (const [file, before] of [
      ["lib/etcd/etcd.code", 'name:"etcd-appliance",version:"'],
      ["lib/etcd/package.json", '"applianceVersion":"'],
    ] as const) {
      const text = readFileSync(join(built, file), "utf8");
      assert.ok(text.includes(before + applianceVersion), `${file} has the release`);
      this.#replace(join("usr", file), text.replace(before + applianceVersion, before + release));
    }
  }

  /** Runs a command of a remedy. Those of systemd act on the stand-ins. */
  async run(command: string): Promise<void> {
    const [program, ...args] = command.split(" ");
    if (program === "etcdctl") await this.host.ctl(...args);
    else if (program === "set") Object.assign(this.settings, Object.fromEntries([args[0]!.split("=")]));
    else if (command === "systemctl start etcd") this.start();
    else if (command === "systemctl restart etcd") await this.restart();
    else if (command === "timedatectl set-ntp true") this.setClock(0);
    else assert.fail(`unknown command: ${command}`);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#receiver.close();
  }

  #replace(file: string, text: string): void {
    writeFileSync(this.host.at(`${file}.new`), text);
    renameSync(this.host.at(`${file}.new`), this.host.at(file));
  }
}
