// Issues, renews and revokes certificates, rotates the CA, and writes the resulting files.
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { isOccupied } from "../../store/datadir/layout/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { findKnownMembers } from "../observe/known-members.ts";
import type { Reporter } from "../reporter.ts";
import { awaitShared } from "./await-shared.ts";
import { Ca, type HolderRecord } from "./ca.ts";
import type { HolderKind } from "./ca-state.ts";
import { Distributor, type Recipient } from "./distributor.ts";
import { ensureCertificate, type HolderRequest, isDue } from "./ensure-certificate.ts";
import { checkNotExpired, describeExpiry, isExpired, listStranded } from "./expired-ca.ts";
import { normalizeHost } from "./host-names.ts";
import { type HostSettings, readHostSettings, withLoopbackHosts } from "./host-settings.ts";
import { describeLeftBehind } from "./left-behind.ts";
import { listMachines, queryUsage, unknownUsage } from "./machines.ts";
import { type CertPaths, locateCa } from "./paths.ts";
import { checkClusterTrustsCa, checkMachineAccepted, checkRotationReady } from "./probe-cluster.ts";
import { type RevokeRequest, selectMachines } from "./select-machines.ts";

interface ManagerOptions extends CertPaths {
  readonly now: Date;
  readonly reporter: Reporter;
  /** Whether to create the CA if there is none. */
  readonly mayCreate: boolean;
}

interface RenewOptions {
  /** The holders to renew. If this is empty, all holders that are due are renewed, or every holder with `all`. */
  readonly names: readonly string[];
  readonly all: boolean;
  readonly days: number;
}

interface RotateOptions {
  readonly days: number;
  /** Skips the check that all members have the files of the previous step, and allows replacing an expired CA. */
  readonly force: boolean;
  /** The client URLs for checking the members. They default to the URLs of this machine's member. */
  readonly endpoints: readonly string[] | undefined;
}

/** Implements the `etcdctl certs` commands that change the CA, which it locks. All methods throw `AdminError`. */
export class CertManager {
  readonly ca: Ca;
  /** Undefined if this machine has no member. */
  readonly host: HostSettings | undefined;
  readonly #distributor: Distributor;
  readonly #now: Date;
  readonly #reporter: Reporter;
  /** No member can be reached until the operator has copied the files. */
  #hasReplacedCa = false;
  #hasRevoked = false;

  /** Locks the CA until `close`. */
  static async open(options: ManagerOptions): Promise<CertManager> {
    const { mayCreate, now, settingsFile } = options;
    const host = await readHostSettings(settingsFile);
    const ca = await Ca.open(await locateCa(options), { now, ifMissing: mayCreate ? "create" : undefined });
    try {
      return new CertManager({ ca, host, distributor: await Distributor.begin(ca, options, host) }, options);
    } catch (error) {
      ca.close();
      throw error;
    }
  }

  private constructor(
    { ca, host, distributor }: Pick<CertManager, "ca" | "host"> & { readonly distributor: Distributor },
    { now, reporter }: ManagerOptions,
  ) {
    this.ca = ca;
    this.host = host;
    this.#distributor = distributor;
    this.#now = now;
    this.#reporter = reporter;
  }

  close(): void {
    this.ca.close();
  }

  /** Waits until the other members have the changes of a shared CA. Only a revocation fails if they do not. */
  async share(): Promise<void> {
    const settings = this.host?.settings;
    if (isExpired(this.ca.certificate, this.#now)) return this.#reporter.warn(describeExpiry(this.ca, this.#now));
    if (this.#hasReplacedCa) return;
    if (!this.ca.place.isShared || !settings?.autoRenewCerts || !(await this.#hasStarted())) return;
    await this.ca.whileUnlocked(() =>
      awaitShared(this.ca, settings).catch((cause: Error) => {
        if (this.#hasRevoked) throw new AdminError(`the revocation is not in effect yet: ${cause.message}`, { cause });
        this.#reporter.warn(cause.message);
      }),
    );
  }

  /** Instructions for copying the changed files to other machines and to clients. */
  pendingCopies(): string[] {
    return this.#distributor.steps();
  }

  /**
   * Checks that the running cluster trusts this CA.
   * @param endpoints - defaults to the client URLs of this machine's cluster, if its member has ever started
   */
  async checkTrusted(endpoints: readonly string[] | undefined): Promise<void> {
    const urls = endpoints ?? (await this.#findMembers())?.flatMap(({ clientUrls }) => clientUrls);
    if (urls !== undefined) await this.ca.whileUnlocked(() => checkClusterTrustsCa(this.ca, urls));
  }

  /** This machine's member, and the others that do not renew themselves. Undefined if this machine has no member. */
  async listMembers(): Promise<readonly Omit<Recipient, "kind">[] | undefined> {
    const others = await this.#listOtherMembers();
    return others && [this.host!, ...others.filter(({ name }) => !this.ca.listConfirmedSteps().has(name))];
  }

  async #listOtherMembers(): Promise<readonly Omit<Recipient, "kind">[] | undefined> {
    if (this.host === undefined) return undefined;
    const known = (await this.#findMembers())?.map(({ name, peerUrls, clientUrls }) => {
      const hosts = [...peerUrls, ...clientUrls].map((url) => new URL(url).hostname).filter((host) => host !== "");
      return { name, hosts: withLoopbackHosts(hosts.map(normalizeHost)) };
    });
    return (known ?? this.host.members).filter(({ name }) => name !== "" && name !== this.host!.name);
  }

  /** Undefined before the first start of this machine's member. */
  async #findMembers() {
    return (await this.#hasStarted()) ? (await findKnownMembers(this.host!.settings)).members : undefined;
  }

  async #hasStarted(): Promise<boolean> {
    return this.host !== undefined && (await isOccupied(join(this.host.settings.dataDir, "member")));
  }

  /** Keeps an existing certificate that is in place, has the same SANs and is not due for renewal. */
  async issue(request: HolderRequest): Promise<void> {
    if (request.kind === "client") await this.#checkNotRevoked();
    const hosts = [...new Set(request.hosts.map(normalizeHost))];
    const name = checkedName(request.name);
    await this.#issue({ ...request, name, hosts }, { isForced: await this.#mayHaveLostKeys(request) });
  }

  /**
   * Whether a member that does not respond may have run with the existing files, without having confirmed that. Its
   * replacement needs another machine ID, or the lost machine could not be revoked.
   */
  async #mayHaveLostKeys(holder: Recipient): Promise<boolean> {
    if (holder.kind !== "member" || !this.ca.place.isShared || this.#distributor.isLocal(holder)) return false;
    const { state } = this.ca;
    const valid = listMachines(state, unknownUsage).filter(
      (one) => one.name === holder.name && one.state !== "revoked",
    );
    if (valid.length !== 1 || valid[0]!.isConfirmed) return false;
    const { members = [] } = await this.ca.whileUnlocked(() => queryUsage(state, this.host));
    return members.some(({ name, isIdentified }) => name === holder.name && !isIdentified);
  }

  async renew({ names, all, days }: RenewOptions): Promise<void> {
    checkNotExpired(this.ca, this.#now);
    const { holders } = this.ca;
    const chosen =
      names.length > 0
        ? names.map((name) => this.#findHolder(name))
        : holders.filter((holder) => all || (isDue(holder, this.#now) && !this.#renewsItself(holder)));
    if (chosen.length === 0) {
      const others = holders.some((holder) => this.#renewsItself(holder)) ? ", or renew themselves" : "";
      this.#reporter.info(
        `No certificate needs renewal: all ${holders.length} have more than a third of their lifetime left${others}`,
      );
    }
    if (chosen.some(({ kind }) => kind === "client")) await this.#checkNotRevoked();
    for (const holder of chosen) await this.#renew(holder, days);
  }

  async revoke(request: RevokeRequest): Promise<void> {
    const { state } = this.ca;
    const usage = await this.ca.whileUnlocked(() => queryUsage(state, this.host));
    const selected = selectMachines(request, { state, usage });
    const valid = selected.filter((machine) => machine.state !== "revoked");
    for (const operand of request.operands) {
      if (valid.some(({ id, name }) => id === operand || name === operand)) continue;
      this.#reporter.info(`${operand} has no valid certificate left`);
    }
    if (request.lost && !valid.some((machine) => machine.state === "lost")) this.#reporter.info("No machine is lost");
    this.#hasRevoked = true;
    for (const { id } of valid) {
      const notes = describeLeftBehind(this.ca.state, id);
      await this.ca.revoke(id);
      this.#reporter.info(`Revoked all certificates of ${id}`);
      for (const note of notes) this.#reporter.info(note);
    }
    await this.#distributeTrust(["member", "proxy"]);
  }

  /** Runs the next of the three steps of a CA rotation, or all of them if the CA has expired. */
  async rotateCa(options: RotateOptions): Promise<"unfinished" | "finished" | "replaced-expired"> {
    const { ca } = this;
    if (!options.force) checkNotExpired(ca, this.#now);
    else if (await this.#replaceExpired(options.days)) return "replaced-expired";
    switch (ca.rotation) {
      case "none":
        for (const holder of this.#dependents) await this.#distributor.check(holder);
        await ca.introduceNext();
        this.#reporter.info("Step 1 of 3: created a new CA, trusted together with the old one");
        await this.#distributeTrust(["member", "proxy", "client"]);
        return "unfinished";
      case "introduced":
        for (const holder of this.#dependents) await this.#distributor.check(holder);
        await this.#checkMembers(options, { mustUseNewCa: false });
        await ca.useNext();
        this.#reporter.info("Step 2 of 3: the new CA issues new certificates");
        for (const holder of this.#dependents) await this.#renew(holder, options.days);
        return "unfinished";
      case "replaced": {
        // An interrupted step is completed first.
        const { serialNumber } = ca.certificate;
        // If step 2 ran on another machine, the member here is about to renew itself, and the check waits for that.
        const isAwaited = (holder: HolderRecord): boolean => !options.force && this.#renewsItself(holder);
        const left = this.#dependents.filter(
          (holder) => holder.isPending === true || (holder.issuer !== serialNumber && !isAwaited(holder)),
        );
        if (left.length > 0) {
          this.#reporter.info("Step 2 of 3, continued: some certificates were not replaced yet");
          for (const holder of left) await this.#renew(holder, options.days);
          return "unfinished";
        }
        await this.#checkMembers(options, { mustUseNewCa: true });
        await ca.dropFormer();
        this.#reporter.info("Step 3 of 3: the old CA is no longer trusted, and its connections are closed");
        await this.#distributeTrust(["member", "proxy", "client"]);
        return "finished";
      }
    }
  }

  /**
   * The expired CA is dropped last. Until then its records are kept, so that an interrupted run can be repeated.
   * @returns false if there is nothing to replace
   */
  async #replaceExpired(days: number): Promise<boolean> {
    const { ca } = this;
    const now = this.#now;
    const isCaExpired = (): boolean => isExpired(ca.certificate, now);
    const { former } = ca.state;
    if (!isCaExpired() && (former === undefined || !isExpired(new X509Certificate(former), now))) return false;
    const others = await this.#listOtherMembers();
    const stranded = listStranded(ca, { now, members: others && [this.host!, ...others] });
    if (!isCaExpired() && stranded.length === 0) return false;
    const served = this.#dependents.filter(({ to }) => new Date(to) > now);
    const holders = new Map([...served, ...stranded].map((holder) => [holder.name, holder]));
    for (const holder of holders.values()) await this.#distributor.check(holder);
    // A CA that an unfinished rotation has introduced may have expired too.
    while (isCaExpired()) {
      if (ca.rotation === "replaced") await ca.dropFormer();
      if (ca.rotation === "none") await ca.introduceNext();
      await ca.useNext();
    }
    this.#reporter.info("Replaced the expired CA. No machine can follow by itself, so all of them get new files");
    for (const holder of holders.values()) await this.#renew(holder, days);
    await ca.dropFormer();
    for (const holder of holders.values()) await this.#distributor.writeTrust(holder);
    this.#hasReplacedCa = true;
    return true;
  }

  /** A removed machine keeps its copy of the CA, which never learns of the revocation. So the members are asked. */
  async #checkNotRevoked(): Promise<void> {
    const machineId = await this.#distributor.loadOwnMachineId();
    if (machineId === undefined) return;
    const endpoints = (await this.#findMembers())?.flatMap(({ clientUrls }) => clientUrls);
    if (endpoints !== undefined)
      await this.ca.whileUnlocked(() => checkMachineAccepted(this.ca, { endpoints, machineId }));
  }

  async #issue(request: HolderRequest, { isForced }: { readonly isForced: boolean }): Promise<void> {
    const { ca } = this;
    if (request.days < 1) throw invalidArgument(`--days must be at least 1: ${request.days}`);
    const { text, written } = await ensureCertificate(request, {
      ca,
      distributor: this.#distributor,
      now: this.#now,
      isForced,
    });
    this.#reporter.info(text);
    this.#reportWritten(written);
  }

  /** Also adds the host names that were configured since the certificate was issued. */
  async #renew(holder: Recipient, days: number): Promise<void> {
    const isLocal = this.#distributor.isLocal(holder);
    const hosts = isLocal ? [...new Set([...this.host!.hosts, ...holder.hosts])] : holder.hosts;
    await this.#issue({ name: holder.name, kind: holder.kind, hosts, days }, { isForced: true });
  }

  #findHolder(name: string): HolderRecord {
    const holder = this.ca.holders.find((one) => one.name === name);
    if (holder !== undefined) return holder;
    const names = this.ca.holders.map((one) => one.name).join(", ") || "none";
    throw invalidArgument(`${name} has no valid certificate. Valid certificates: ${names}`);
  }

  /** Whether the holder renews its own certificate. With a shared CA, every proxy does so from its first start. */
  #renewsItself({ name, kind }: HolderRecord): boolean {
    return (kind === "proxy" && this.ca.place.isShared) || this.ca.listConfirmedSteps().has(name);
  }

  /** The holders whose files this command writes: this machine's member, and all that do not fetch their own. */
  get #dependents(): readonly HolderRecord[] {
    return this.ca.holders.filter((holder) => this.#distributor.isLocal(holder) || !this.#renewsItself(holder));
  }

  /** Writes the CA bundle and the CRL for the dependents of these kinds. */
  async #distributeTrust(kinds: readonly HolderKind[]): Promise<void> {
    const distributor = this.#distributor;
    const holders = this.#dependents.filter(({ kind }) => kinds.includes(kind));
    // This machine's member needs the CRL even if its own certificate is revoked.
    const own = this.host !== undefined && this.ca.issued.find((one) => distributor.isLocal(one));
    const all = own && !holders.some((one) => distributor.isLocal(one)) ? [...holders, own] : holders;
    for (const holder of all) this.#reportWritten(await distributor.writeTrust(holder));
  }

  #reportWritten(paths: readonly string[]): void {
    for (const path of paths) this.#reporter.info(`  wrote ${path}`);
  }

  async #checkMembers(options: RotateOptions, { mustUseNewCa }: { readonly mustUseNewCa: boolean }): Promise<void> {
    if (options.force) return;
    const endpoints = options.endpoints ?? this.host?.clientUrls;
    if (endpoints === undefined) {
      throw new AdminError("this machine has no member to query: use --endpoints, or --force to skip the check");
    }
    const { step } = this.ca;
    await this.ca.whileUnlocked(() => checkRotationReady(this.ca, { endpoints, mustUseNewCa }));
    if (this.ca.step !== step) throw new AdminError("another etcdctl has continued the rotation meanwhile");
  }
}

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._@-]*$/;

/** The name is also used as a file name. */
function checkedName(name: string): string {
  if (namePattern.test(name)) return name;
  const allowed = "letters, digits, dots, dashes, underscores and @";
  throw invalidArgument(`a name may contain only ${allowed}: ${JSON.stringify(name)}`);
}
