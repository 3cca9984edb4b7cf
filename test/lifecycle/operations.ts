// What an operator does to a site, or what happens to it, each as the manual describes it.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { readRevocationList } from "../../src/platform/tls/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { copyFiles } from "../support/copy-files.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import type { Backups } from "./backups.ts";
import type { Operator } from "./operator.ts";
import { addresses, type Site } from "./site.ts";
import type { Writer } from "./writer.ts";

export interface Scene {
  readonly site: Site;
  readonly writer: Writer;
  readonly backups: Backups;
  readonly operator: Operator;
  readonly random: SeededRandom;
}

const membersMax = 5;
/** Shorter than the third of a year in which a certificate is renewed. */
const clockStepDaysMax = 115;
/** A command prints and changes about this much. */
const interruptionPoints = 16;

function shuffle<T>({ random }: Scene, all: readonly T[]): T[] {
  const keys = new Map(all.map((one) => [one, random.below(2 ** 30)]));
  return all.toSorted((a, b) => keys.get(a)! - keys.get(b)!);
}

function pick<T>(scene: Scene, all: readonly T[]): T {
  return all[scene.random.below(all.length)]!;
}

/** The instruction to use a join file on another machine. */
function joinReaction(from: Host, host: Host, { stopsFirst = false } = {}) {
  return {
    says: new RegExp(`etcdctl init --from ${host.name}\\.join`),
    async run() {
      if (stopsFirst) await host.stop();
      await host.ctl("init", "--from", from.at(`${host.name}.join`), "--data-dir", host.at("data"), "--yes");
      await host.restart();
    },
  };
}

const listHosts = (hosts: readonly Host[]) => hosts.map(({ name, address }) => `${name}=${address}`).join();

async function addMembers(scene: Scene, count: number): Promise<void> {
  const { site, operator } = scene;
  const from = pick(scene, site.members);
  const free = ["m1", "m2", "m3", "m4", "m5"].filter((name) => !site.members.some((host) => host.name === name));
  const added: Host[] = [];
  for (const address of shuffle(scene, addresses).slice(0, count)) {
    added.push(await site.addHost(free[added.length]!, address, added[0]?.ports));
  }
  site.members.push(...added);
  const args = ["cluster", "grow", listHosts(added), ...added[0]!.portFlags, "--out", from.directory, "--yes"];
  await operator.run(from, args, { reactions: added.map((host) => joinReaction(from, host)) });
}

/** @returns a check that all machines reject their certificates */
async function destroy(scene: Scene, hosts: readonly Host[]): Promise<() => Promise<void>> {
  const { site, backups } = scene;
  const serials = hosts.flatMap((host) =>
    [".crt", "-admin.pem", "-backup.pem"].map((suffix) => host.certificate(host.name + suffix)!.serialNumber),
  );
  if (hosts.includes(backups.host)) await backups.kill();
  await Promise.all(hosts.map((host) => host.destroy()));
  site.members = site.members.filter((host) => !hosts.includes(host));
  const isRevoked = async (host: Host) => {
    const list = await readRevocationList(
      { setting: "", path: "" },
      readFileSync(host.at("pki/revoked.crl")),
      async () => {},
    );
    return serials.every((serial) => list.serials.has(serial));
  };
  return async () => {
    if (hosts.includes(backups.host)) await backups.startOn(pick(scene, site.members));
    for (const host of [...site.members, site.proxy]) {
      await eventually(`${host.name} rejects the lost machines`, () => isRevoked(host), hangTimeout);
    }
  };
}

async function restartAll(scene: Scene): Promise<void> {
  const { site, operator } = scene;
  await operator.run(pick(scene, site.members), ["cluster", "restart", "--when-safe", ...site.restartFlags, "--yes"]);
}

/** Those that run a command, which can be interrupted. */
const commands: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  grow: (scene) => addMembers(scene, 1 + scene.random.below(membersMax - scene.site.members.length)),

  async replace(scene) {
    const { site, operator, writer } = scene;
    const dead = pick(scene, site.members);
    const finish = await destroy(scene, [dead]);
    await writer.goesOn();
    const [from, host] = [pick(scene, site.members), await site.addHost(dead.name, pick(scene, addresses))];
    await copyFiles(await from.ctl("certs", "issue", "member", listHosts([host])), { from, to: [host] });
    const place = ["--address", host.address, ...host.portFlags, "--data-dir", host.at("data")];
    const args = ["init", "--replace", host.name, "--endpoints", from.clientUrl, ...place, "--yes"];
    site.members.push(host);
    await operator.run(host, args, { reactions: [{ says: /start it: etcd/, run: async () => host.start() }] });
    await finish();
  },

  async move(scene) {
    const { site, operator } = scene;
    const moved: Host[] = [];
    const taken = site.members.map(({ address, ports }) => `${address}:${ports.peer}`);
    for (const host of shuffle(scene, site.members).slice(0, 1 + scene.random.below(3))) {
      const isFree = (address: string) =>
        !taken.includes(`${address}:${host.ports.peer}`) && !moved.some((other) => other.address === address);
      const address = shuffle(scene, addresses).find(isFree);
      if (address === undefined) continue;
      host.address = address;
      moved.push(host);
    }
    const from = pick(scene, site.members);
    const args = ["cluster", "move", listHosts(moved), "--out", from.directory, ...site.restartFlags, "--yes"];
    await operator.run(from, args, { reactions: moved.map((host) => joinReaction(from, host)) });
  },

  restart: restartAll,

  async upgrade(scene) {
    const { site, backups } = scene;
    site.installRelease();
    await backups.startOn(backups.host);
    await restartAll(scene);
    await site.proxy.restart();
  },

  async "rotate the CA"(scene) {
    const { site, operator } = scene;
    const before = site.members[0]!.certificate("ca.crt")!.toString();
    let host = pick(scene, site.members);
    for (;;) {
      const output = await operator.run(host, ["certs", "rotate-ca"], { isRepeatable: false });
      assert.doesNotMatch(output, /tar /);
      const { signing, former } = JSON.parse(readFileSync(host.at("pki/authority.json"), "utf8"));
      if (signing.certificate !== before && former === undefined) return;
      if (output !== "") host = site.members[(site.members.indexOf(host) + 1) % site.members.length]!;
    }
  },

  async restore(scene) {
    const { site, operator, writer, backups } = scene;
    await writer.pause();
    const revision = await eventually("a mistake is written", () => writer.put("app/mistake"), hangTimeout);
    await backups.awaitRecorded(revision);
    const isLatest = scene.random.below(2) === 0;
    const point = isLatest ? ["--latest"] : ["--revision", String(revision - 1)];
    const first = backups.host;
    await first.stop();
    await operator.run(first, ["restore", ...point, "--identity", backups.identityFile, "--yes"], {
      env: backups.settings,
    });
    const from = first.log.end;
    first.start();
    assert.ok(await first.log.shows(/serving peer traffic/, { ...hangTimeout, from }));
    for (const host of shuffle(scene, site.members).filter((one) => one !== first)) {
      await host.stop();
      await host.ctl("restore", "--like", first.name, "--yes");
      host.start();
    }
    await site.waitUntilHealthy();
    assert.equal(await first.ctl("del", "app/mistake"), isLatest ? "1\n" : "0\n");
    // Only one machine of a site takes backups. Its copy admits the next one, although the cluster has a new ID.
    await backups.make();
    writer.resume();
  },

  async recover(scene) {
    const { site, operator, writer } = scene;
    // A write that only the lost members have is lost with them.
    await writer.pause();
    const [from, ...others] = shuffle(scene, site.members) as [Host, ...Host[]];
    const lost = others.splice(0, Math.ceil(site.members.length / 2));
    await from.ctl("get", "app/0");
    const finish = await destroy(scene, lost);
    const args = ["cluster", "recover", "--out", from.directory, ...site.restartFlags, "--yes"];
    await operator.run(from, args, { reactions: others.map((host) => joinReaction(from, host, { stopsFirst: true })) });
    writer.resume();
    await writer.goesOn();
    await finish();
    await addMembers(scene, 3 - site.members.length);
  },
};

const events: typeof commands = {
  async "kill a machine"(scene) {
    const { site, writer, backups } = scene;
    const host = pick(scene, [...site.members, site.proxy]);
    await host.kill();
    if (host !== site.proxy) await backups.awaitRecorded(await writer.goesOn());
    if (host === backups.host) await backups.kill().then(() => backups.startOn(host));
    host.start();
  },

  async "advance the clock"({ site, random }) {
    site.advanceClock(60 + random.below(clockStepDaysMax - 60));
  },
};

export interface Step {
  readonly name: string;
  run(): Promise<void>;
}

/** A third of the commands is interrupted. The clock advances more often, so that sequences reach a renewal. */
export function chooseStep(scene: Scene): Step {
  const { site, random, operator } = scene;
  const possible = Object.keys(commands).filter((name) => name !== "grow" || site.members.length < membersMax);
  const name = pick(scene, [...possible, ...Object.keys(events), "advance the clock", "advance the clock"]);
  const after = name in commands && random.below(3) === 0 ? 1 + random.below(interruptionPoints) : undefined;
  return {
    name: after === undefined ? name : `${name}, interrupted at ${after}`,
    run() {
      operator.interruptAfter = after;
      return { ...commands, ...events }[name]!(scene);
    },
  };
}
