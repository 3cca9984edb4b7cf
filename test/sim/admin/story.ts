import { Connection } from "../cluster/connection.ts";
import { Ledger } from "../disaster/ledger.ts";
import { between, chance, pick } from "../world/dice.ts";
import { awaitHealthy, type ClusterSpec, clientUrlOf, createCluster } from "./cluster.ts";
import type { Outcome } from "./command.ts";
import { Faults } from "./faults.ts";
import { listChanged, readFiles } from "./files.ts";
import type { Host } from "./host.ts";
import { type Observer, Operator } from "./operator.ts";
import { Safety } from "./safety.ts";
import { readCa } from "./shared-ca.ts";
import type { Site } from "./site.ts";
import { loadCertificate } from "./tls.ts";

/** Above the number of points at which a command and its helpers can be killed. */
const attemptsMax = 200;

/** A cluster under writes, and an operator who repeats a command until it succeeds. */
export class Story {
  readonly site: Site;
  readonly operator: Operator;
  readonly faults: Faults;
  readonly ledger: Ledger;
  /** The machines that are meant to be members. */
  members: Host[] = [];
  isSecure = false;
  isWriting = true;
  /** Reads the plans of the main command. */
  reader: Observer | undefined;
  #hasUsers = false;
  #safety!: Safety;
  #stranger: Host | undefined;

  constructor(site: Site) {
    const { loop, random, plan } = site;
    this.site = site;
    this.operator = new Operator(site);
    this.faults = new Faults(site);
    this.ledger = new Ledger({ random, plan, connection: new Connection(loop, random) });
  }

  async begin(spec: ClusterSpec): Promise<[Host, ...Host[]]> {
    const { site } = this;
    const { isSecure = chance(site.random, 400) } = spec;
    [this.isSecure, this.#hasUsers] = [isSecure, chance(site.random, 300)];
    const hosts = await createCluster(site, { ...spec, isSecure, hasUsers: this.#hasUsers });
    this.members = [...hosts];
    this.#safety = new Safety(site, hosts[0].member!.clusterId);
    void this.#write().catch(site.fail);
    await site.loop.sleep(1_000);
    return hosts;
  }

  /** The flags with which root logs in. With TLS, a member's machine needs none. */
  get login(): string[] {
    return this.#hasUsers && !this.isSecure ? ["--user", "root:secret"] : [];
  }

  /** Sometimes the last endpoint belongs to another cluster, which must be left alone. */
  async chooseEndpoints(urls: readonly string[]): Promise<string[]> {
    const { site } = this;
    if (this.isSecure) return [];
    if (!this.#hasUsers && chance(site.random, 300)) {
      [this.#stranger] = await createCluster(site, { size: 1, prefix: "x", offset: 100 });
      site.count("an endpoint of another cluster");
    }
    return ["--endpoints", [...urls, ...(this.#stranger ? [clientUrlOf(this.#stranger)] : [])].join()];
  }

  /**
   * Repeats a command with faults until it succeeds. Only a crash or the lost response to a query may make it fail.
   * @param accepts - Whether a failure is the expected end.
   */
  async complete(host: Host, args: readonly string[], accepts = (_: Outcome) => false): Promise<Outcome> {
    const { site, operator, faults } = this;
    const { loop, random } = site;
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      faults.victims = this.members;
      operator.observers = [this.#safety, faults, ...(this.reader ? [this.reader] : [])];
      if (this.#stranger !== undefined) {
        // The first member list decides the cluster, so it must not come from the other one.
        await site.until(() => host.isServing && !faults.excuses(loop.nowMs));
        faults.sparesNextResponse = true;
      }
      const beganMs = loop.nowMs;
      const outcome = await operator.run(host, [...args, ...this.login]);
      const { exit, lines } = outcome;
      if (lines.some((line) => line.includes("Rolled back"))) site.count("rollback");
      if (exit === 0 || (exit !== "killed" && accepts(outcome))) return outcome;
      if (exit !== "killed") site.count("failed run");
      const isExcused = exit === "killed" || faults.excuses(beganMs);
      site.check(isExcused, "a command succeeds unless a fault prevents it", site.mask(lines.at(-1) ?? ""));
      faults.mayCutPower();
      // A member that the last run has restarted is back before the operator types again.
      await loop.sleep(between(random, [3_000, 6_000]));
    }
    site.check(false, "a repeated command completes", args.join(" "));
    return new Promise(() => {});
  }

  async checkRepeatChangesNothing(host: Host, args: readonly string[], idle = /^Nothing to do/): Promise<void> {
    const { site, operator } = this;
    await this.#endFaults();
    const [files, effects] = [readFiles(host.directory), this.#safety.effects];
    const { exit, lines } = await operator.run(host, [...args, ...this.login]);
    const changed = listChanged(files, readFiles(host.directory));
    const isIdle = exit === 0 && lines.some((line) => idle.test(line)) && effects === this.#safety.effects;
    site.check(isIdle && changed.length === 0, "a further run changes nothing", site.mask([lines[0], changed].join()));
  }

  /** The state at the end of every story, which has to outlast a power cut. */
  async checkEnd(): Promise<void> {
    const { site, members, ledger } = this;
    await this.#endFaults();
    this.isWriting = false;
    for (const host of members) host.crash(100);
    await site.loop.sleep(50);
    await awaitHealthy(site, members);
    await site.loop.sleep(3_000);
    const describe = (name: string, ...urls: unknown[]) => `${name} ${urls.join(" ")}`;
    const intended = members.map(({ name, addresses }) => {
      const origin = `${this.isSecure ? "https" : "http"}://${addresses.at(-1)}`;
      return describe(name, `${origin}:2380`, `${origin}:2379`, false);
    });
    for (const host of members) {
      const listed = host.members.map((one) => describe(one.name, one.peerUrls, one.clientUrls, one.isLearner));
      site.check(`${listed.sort()}` === `${intended.sort()}`, "the members are the intended ones", listed.join("; "));
      for (const key of ledger.keys)
        site.check(await ledger.read(host.machine!, key), "members serve reads", host.name);
      const endpoints = this.isSecure ? [] : ["--endpoints", clientUrlOf(host)];
      const { exit, lines } = await this.operator.run(host, ["user", "list", ...endpoints, ...this.login]);
      site.check(exit === 0, "root can log in", `${host.name}: ${lines.join()}`);
      const left = [...readFiles(host.directory).keys()].filter((path) => /\.re(cover|plac|vok)ing/.test(path));
      site.check(left.length === 0, "a completed command leaves no progress file", left.join());
      if (this.isSecure) site.check(!this.isRevoked(serialOf(host)), "no member is revoked", host.name);
    }
  }

  isRevoked(serialNumber: string): boolean {
    const records = this.members.flatMap((host) => readCa(host)?.issued ?? []);
    return records.some((record) => record.serialNumber === serialNumber && record.revokedAt !== undefined);
  }

  async #endFaults(): Promise<void> {
    const { site, operator, faults } = this;
    operator.observers = [this.#safety];
    await site.until(() => !faults.excuses(site.loop.nowMs));
    await awaitHealthy(site, this.members);
    // The members exchange the CA meanwhile.
    await site.loop.sleep(4_000);
  }

  /** Each key is written once, so that no later write hides the loss of an earlier one. */
  async #write(): Promise<void> {
    const { site, ledger } = this;
    for (let number = 1; ; number++) {
      await site.loop.sleep(between(site.random, [50, Math.min(number * 50, 5_000)]));
      const serving = this.members.filter(({ isServing }) => isServing);
      if (this.isWriting && serving.length > 0) await ledger.write(pick(site.random, serving).machine!, `k${number}`);
    }
  }
}

export function serialOf(host: Host): string {
  return loadCertificate(host.at("pki", `${host.name}.crt`))?.serialNumber ?? "";
}
