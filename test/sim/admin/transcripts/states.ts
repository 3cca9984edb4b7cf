// The cluster states of the transcripts, by command. Machine N has the address 127.97.0.N, and m1 leads.
import { rmSync } from "node:fs";
import { putOf } from "../../../support/history/messages.ts";
import { awaitHealthy, issueCertificate } from "../cluster.ts";
import { addressOf } from "../site.ts";
import type { State } from "./session.ts";

type States = Readonly<Record<string, State>>;

const secure = { isSecure: true };
const restarts = "--restart-command 'restart {host}'";
const out = "--out ~/out --wait 30s";
const proxy = {
  name: "web1",
  version: "1.3.0",
  remoteAddress: "127.97.0.50:40000",
  agoMs: 100,
  certificateEndMs: undefined,
};

const remove: States = {
  async "a healthy cluster"(s) {
    const [m1] = await s.cluster(4);
    await s.run(m1, "cluster remove m9");
    await s.run(m1, "cluster remove m1,m2,m3,m4");
    await s.run(m1, "cluster remove m4 --dead-only");
    await s.run(m1, "cluster remove --all-except m1,m2 --dry-run -w json");
    await s.run(m1, "cluster remove m4");
  },
  async "the leader leaves"(s) {
    const [, m2] = await s.cluster(3);
    await s.run(m2, "cluster remove m1");
  },
  async "one of five is down"(s) {
    const [m1, , , , m5] = await s.cluster(5);
    await s.crash(m5);
    await s.run(m1, "cluster remove m4");
    await s.run(m1, "cluster remove m4,m5 --dead-only --dry-run");
    await s.run(m1, "cluster remove m4,m5");
  },
  async "a member is connected, but rejects this machine"(s) {
    const [m1, , m3] = await s.cluster(3);
    m3.rejectsClients = true;
    await s.run(m1, "cluster remove m3 --dead-only");
    await s.run(m1, "cluster remove m3 --dry-run -w json");
  },
  async "a member fails while the plan is read"(s) {
    const [m1, m2] = await s.cluster(3);
    await s.run(m1, "cluster remove m3", { meanwhile: () => m2.crash() });
  },
  async "no quorum"(s) {
    const [m1, m2, m3] = await s.cluster(3);
    await s.crash(m2, m3);
    await s.run(m1, "cluster remove m3");
  },
  async "TLS and a proxy"(s) {
    const [m1] = await s.cluster(3, secure);
    await s.run(m1, "cluster add-proxy web1=127.97.0.50 --out ~/out", { ignores: true });
    m1.proxies = [proxy];
    await s.run(m1, "cluster remove m1");
    await s.run(m1, "cluster remove --all-except m1,m2 --keep-proxies --dry-run");
    await s.run(m1, "cluster remove m3,web1", { killAt: /before: revoke/ });
    await s.run(m1, "cluster remove m3,web1 --yes -w json");
    await s.run(m1, "cluster remove m3,web1");
  },
};

const grow: States = {
  async "a single member"(s) {
    const [m1] = await s.cluster(1);
    for (const number of [2, 3]) s.site.addHost(`m${number}`, addressOf(number));
    await s.run(m1, `cluster grow m1=127.97.0.9 ${out}`);
    await s.run(m1, `cluster grow m2=127.97.0.2,m3=127.97.0.3 --no-wait ${out}`);
    await s.run(m1, `cluster grow m2=127.97.0.2,m3=127.97.0.3 ${out}`);
    await s.run(m1, `cluster grow m2=127.97.0.2,m3=127.97.0.3 ${out} -w json`);
  },
  async "a member on loopback"(s) {
    const [m1] = await s.cluster(1, { firstAddress: "127.0.0.1" });
    m1.addresses.push(addressOf(1));
    s.site.addHost("m2", addressOf(2));
    const command = `cluster grow m2=127.97.0.2 --address 127.97.0.1 ${out} ${restarts}`;
    await s.run(m1, command, { ignores: true });
    await s.run(m1, command);
  },
  async "the new machine never starts"(s) {
    const [m1] = await s.cluster(3);
    await s.run(m1, `cluster grow m4=127.97.0.4 ${out}`, { ignores: true });
  },
  async "a member is down"(s) {
    const [m1, m2] = await s.cluster(3);
    await s.crash(m2);
    await s.run(m1, `cluster grow m4=127.97.0.4 ${out}`);
    await s.run(m1, `cluster grow m3=127.97.0.3 ${out}`);
  },
  async "from another machine"(s) {
    await s.cluster(2);
    s.site.addHost("m3", addressOf(3));
    await s.run(s.site.addHost("desk", addressOf(9)), `cluster grow m3=127.97.0.3 --endpoints 127.97.0.1:2379 ${out}`);
  },
  async "TLS, without waiting"(s) {
    const [m1] = await s.cluster(2, secure);
    s.site.addHost("m3", addressOf(3));
    await s.run(m1, `cluster grow m3=127.97.0.3 --no-wait ${out}`);
    await s.run(m1, `cluster grow m3=127.97.0.3 --no-wait ${out}`);
    await s.run(m1, `cluster grow m3=127.97.0.3 ${out}`);
  },
};

const replaceM3 = (scheme = "http"): string =>
  `init --replace m3 --address 127.97.0.3 --data-dir ~/data --endpoints ${scheme}://127.97.0.1:2379 --wait 30s`;

const replace: States = {
  async "the member is alive"(s) {
    const [, , m3] = await s.cluster(3);
    const desk = s.site.addHost("desk", addressOf(9));
    await s.run(desk, replaceM3());
    await s.run(desk, replaceM3().replace("m3", "m9"));
    m3.rejectsClients = true;
    await s.run(desk, replaceM3());
  },
  async "another member is down too"(s) {
    const [, , m3, m4] = await s.cluster(5);
    await s.crash(m3, m4);
    await s.run(m3, replaceM3());
    await s.run(m4, replaceM3());
  },
  async "the same machine, with its old data"(s) {
    const [, , m3] = await s.cluster(3);
    await m3.stop();
    await s.run(m3, replaceM3());
    await s.run(m3, replaceM3());
  },
  async "interrupted, and rolled back"(s) {
    const [, , m3] = await s.cluster(3);
    await m3.stop();
    rmSync(m3.at("data"), { recursive: true });
    await s.run(m3, replaceM3(), { killAt: /before: add this machine/ });
    await s.run(m3, replaceM3(), { ignores: true });
    await s.run(m3, replaceM3());
  },
  async "a new machine, with TLS"(s) {
    const [m1, , m3] = await s.cluster(3, secure);
    m3.destroy();
    const host = s.site.addHost("m3", addressOf(3));
    await issueCertificate(s.site, m1, host);
    await s.run(host, replaceM3("https"));
  },
};

const move: States = {
  async "three members"(s) {
    const [m1, m2] = await s.cluster(3);
    m1.addresses.push(addressOf(11));
    m2.addresses.push(addressOf(12));
    await s.run(m1, `cluster move m9=127.97.0.11 ${out}`);
    await s.run(m1, `cluster move m1=127.97.0.2 ${out}`);
    await s.run(m1, `cluster move m1=127.97.0.2,m2=127.97.0.1 ${out}`);
    await s.run(m1, `cluster move m1=127.97.0.2,m2=127.97.0.12 ${out} --dry-run`);
    await s.run(m1, `cluster move m1=127.97.0.11,m2=127.97.0.12 ${out} ${restarts}`);
    await s.run(m1, `cluster move m1=127.97.0.11,m2=127.97.0.12 ${out}`);
  },
  async "two members"(s) {
    const [m1] = await s.cluster(2);
    await s.run(m1, `cluster move m2=127.97.0.12 ${out} --dry-run`);
  },
  async "the restart fails"(s) {
    const [m1] = await s.cluster(3);
    await s.run(m1, `cluster move m1=127.97.0.11 ${out} ${restarts}`, { ignores: true });
  },
  async "a member is down"(s) {
    const [m1, m2] = await s.cluster(3);
    await s.crash(m2);
    await s.run(m1, `cluster move m1=127.97.0.11 ${out}`);
  },
  async "TLS, interrupted"(s) {
    const [m1, , m3] = await s.cluster(3, secure);
    m1.addresses.push(addressOf(11));
    m3.addresses.push(addressOf(13));
    const command = `cluster move m1=127.97.0.11,m3=127.97.0.13 ${out} ${restarts}`;
    await s.run(m1, command, { killAt: /before: MemberUpdate/ });
    await s.run(m1, command);
  },
};

const restartAll = "cluster restart --when-safe --wait 30s";

const restart: States = {
  async "three members"(s) {
    const [m1, m2] = await s.cluster(3);
    m2.isUpstream = true;
    await s.run(m1, `${restartAll} --target-version 3.9.0`);
    await s.run(m1, `${restartAll} --target-version 3.6.1`);
    await s.run(m1, `${restartAll} --target-version latest`);
    await s.run(m1, `${restartAll} --ssh-command 'ssh {name}' --dry-run -w json`);
    await s.run(m1, `${restartAll} ${restarts}`);
  },
  async "a single member, by hand"(s) {
    const [m1] = await s.cluster(1);
    await s.run(m1, restartAll);
  },
  async "a member fails while the plan is read"(s) {
    const [m1, , m3] = await s.cluster(3);
    await s.run(m1, `${restartAll} ${restarts}`, { meanwhile: () => m3.crash() });
    await s.run(m1, `${restartAll} ${restarts}`);
  },
};

const recoverHere = `cluster recover ${out} ${restarts}`;

const recover: States = {
  async "the cluster has a quorum"(s) {
    const [m1, , m3] = await s.cluster(3);
    await s.run(m1, recoverHere);
    await s.crash(m3);
    await s.run(m1, recoverHere);
    await s.run(m3, recoverHere);
  },
  async "one survivor"(s) {
    const [m1, m2, m3] = await s.cluster(3);
    await s.crash(m2, m3);
    await s.run(m1, recoverHere, { ignores: true });
    await s.run(m1, recoverHere);
    await s.run(m1, recoverHere);
  },
  async "two survivors, of which one is behind"(s) {
    const [m1, m2, m3, m4] = await s.cluster(4, secure);
    await s.crash(m2);
    await m1.member!.kv.put(putOf({ kind: "put", key: "a", value: "1", lease: 0n }));
    await s.crash(m1, m3, m4);
    for (const host of [m1, m2]) host.start();
    await s.site.loop.sleep(3_000);
    await s.run(m2, recoverHere);
    await s.run(m2, `${recoverHere} --without m1 --dry-run`);
    await s.run(m1, recoverHere, { killAt: /before: revoke/ });
    await s.run(m1, recoverHere);
  },
  async "a survivor does not report its log"(s) {
    const [m1, m2, m3, m4] = await s.cluster(4);
    m2.isUpstream = true;
    await s.crash(m3, m4);
    await s.run(m1, recoverHere);
    await s.run(m1, `${recoverHere} --without m2 --dry-run`);
  },
};

const enable = `cluster enable-tls ${out} ${restarts}`;

const enableTls: States = {
  async "three members, with ssh"(s) {
    const [m1] = await s.cluster(3);
    await s.run(m1, `${enable} --finish`);
    await s.run(m1, `${enable} --ssh-command 'ssh {host}'`);
    await s.run(m1, enable);
    await s.run(m1, `cluster grow m4=127.97.0.4 ${out}`);
    await s.run(m1, `${enable} --finish`);
    await s.run(m1, `${enable} --finish -w json`);
  },
  async "two members and a proxy, without waiting"(s) {
    const [m1, m2] = await s.cluster(2);
    m2.proxies = [proxy];
    await s.run(m1, `${enable} --no-wait --yes -w json`);
    await awaitHealthy(s.site, [m1, m2]);
    await s.run(m1, `${enable} --no-wait`, { ignores: true });
  },
  async "the move began on another machine"(s) {
    const [m1, m2] = await s.cluster(3);
    await s.run(m1, `${enable} --no-wait`, { killAt: /before: add TLS to the ports of m[23]/ });
    await s.run(m2, enable);
  },
  async "the restart fails"(s) {
    const [m1] = await s.cluster(1);
    await s.run(m1, enable, { ignores: true });
  },
  async "members that cannot take part"(s) {
    const [m1, m2, m3] = await s.cluster(3);
    await s.run(s.site.addHost("desk", addressOf(9)), enable);
    m2.isUpstream = true;
    await s.run(m1, enable);
    await s.crash(m3);
    await s.run(m1, enable);
  },
};

export const statesByCommand: Readonly<Record<string, States>> = {
  ...{ remove, grow, replace, move, restart, recover },
  "enable-tls": enableTls,
};
