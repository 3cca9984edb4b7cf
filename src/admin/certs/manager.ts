// Issues, renews and revokes certificates, rotates the CA, and writes the resulting files.
import { AdminError, invalidArgument } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import { Ca, type HolderRequest, type Issued } from "./ca.ts";
import { Distributor } from "./distributor.ts";
import { ensureCertificate, isDue } from "./ensure-certificate.ts";
import { type HostSettings, readHostSettings } from "./host-settings.ts";
import type { CertPaths } from "./paths.ts";
import { checkMembersReady } from "./rotation-check.ts";

interface ManagerOptions extends CertPaths {
  readonly now: Date;
  readonly reporter: Reporter;
  /** Whether to create the CA if there is none. */
  readonly mayCreate: boolean;
}

interface RenewOptions {
  /** If empty, the certificates that are due for renewal, or all of them with `all`. */
  readonly names: readonly string[];
  readonly all: boolean;
  readonly days: number;
}

interface RotateOptions {
  readonly days: number;
  /** Skips the check that all members have the files of the previous step. */
  readonly force: boolean;
  /** Client URLs for that check. Undefined: those of this machine's member. */
  readonly endpoints: readonly string[] | undefined;
}

/** All methods throw `AdminError`. */
export class CertManager {
  readonly ca: Ca;
  /** Undefined if the settings file does not exist. */
  readonly host: HostSettings | undefined;
  readonly #distributor: Distributor;
  readonly #now: Date;
  readonly #reporter: Reporter;

  /** Locks the CA until `close`. */
  static async open(options: ManagerOptions): Promise<CertManager> {
    const { caDirectory, mayCreate, now, settingsFile } = options;
    const host = await readHostSettings(settingsFile);
    const ca = await Ca.open(caDirectory, { now, mayCreate });
    try {
      return new CertManager({ ca, host, distributor: await Distributor.begin(ca, settingsFile, host) }, options);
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

  /** Instructions for copying the changed files to other machines and to clients. */
  pendingCopies(): string[] {
    return this.#distributor.steps();
  }

  /** Keeps an existing certificate that is in place, has the same SANs and is not due for renewal. */
  async issue(request: HolderRequest): Promise<void> {
    await this.#issue({ ...request, name: checkedName(request.name) }, { isForced: false });
  }

  async renew({ names, all, days }: RenewOptions): Promise<void> {
    const { holders } = this.ca;
    const chosen =
      names.length > 0
        ? names.map((name) => this.#findHolder(name))
        : holders.filter((holder) => all || isDue(holder, this.#now));
    if (chosen.length === 0) {
      this.#reporter.info(
        `No certificate needs renewal: all ${holders.length} have more than a third of their lifetime left`,
      );
    }
    for (const holder of chosen) await this.#renew(holder, days);
  }

  async revoke(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const isKnown = this.ca.issued.some((one) => one.name === name);
      if (!isKnown) this.#findHolder(name);
      const isNew = await this.ca.revoke(name);
      this.#reporter.info(isNew ? `Revoked all certificates of ${name}` : `${name} has no valid certificate left`);
    }
    await this.#distributeTrust(["member"]);
  }

  /** Runs the next of the three steps of a CA rotation. */
  async rotateCa(options: RotateOptions): Promise<"unfinished" | "finished"> {
    const { ca } = this;
    switch (ca.rotation) {
      case "none":
        for (const holder of ca.holders) await this.#distributor.check(holder);
        await ca.introduceNext();
        this.#reporter.info("Step 1 of 3: created a new CA, trusted together with the old one");
        await this.#distributeTrust(["member", "client"]);
        return "unfinished";
      case "introduced":
        for (const holder of ca.holders) await this.#distributor.check(holder);
        await this.#checkMembers(options, { mustUseNewCa: false });
        await ca.useNext();
        this.#reporter.info("Step 2 of 3: the new CA issues new certificates");
        for (const holder of ca.holders) await this.#renew(holder, options.days);
        return "unfinished";
      case "replaced": {
        // An interrupted step is completed first.
        const { serialNumber } = ca.certificate;
        const left = ca.holders.filter(({ issuer, isPending }) => issuer !== serialNumber || isPending === true);
        if (left.length > 0) {
          this.#reporter.info("Step 2 of 3, continued: some certificates were not replaced yet");
          for (const holder of left) await this.#renew(holder, options.days);
          return "unfinished";
        }
        await this.#checkMembers(options, { mustUseNewCa: true });
        await ca.dropFormer();
        this.#reporter.info("Step 3 of 3: the old CA is no longer trusted");
        await this.#distributeTrust(["member", "client"]);
        return "finished";
      }
    }
  }

  async #issue(request: HolderRequest, { isForced }: { readonly isForced: boolean }): Promise<void> {
    const { ca } = this;
    const other = ca.holders.find(({ name }) => name === request.name);
    if (other !== undefined && other.kind !== request.kind) {
      throw invalidArgument(`${request.name} is already a ${other.kind}: choose another name`);
    }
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
  async #renew(holder: Issued, days: number): Promise<void> {
    const isLocal = this.#distributor.isLocal(holder);
    const hosts = isLocal ? [...new Set([...this.host!.hosts, ...holder.hosts])] : holder.hosts;
    await this.#issue({ name: holder.name, kind: holder.kind, hosts, days }, { isForced: true });
  }

  #findHolder(name: string): Issued {
    const holder = this.ca.holders.find((one) => one.name === name);
    if (holder !== undefined) return holder;
    const names = this.ca.holders.map((one) => one.name).join(", ") || "none";
    throw invalidArgument(`${name} has no valid certificate. Valid certificates: ${names}`);
  }

  /** Writes the CA bundle and the CRL for all holders of these kinds. */
  async #distributeTrust(kinds: readonly Issued["kind"][]): Promise<void> {
    const distributor = this.#distributor;
    const holders = this.ca.holders.filter(({ kind }) => kinds.includes(kind));
    // This machine's member needs the CRL even if its own certificate is revoked.
    const own = this.host !== undefined && this.ca.issued.find((one) => distributor.isLocal(one));
    const all = own && !holders.some((one) => distributor.isLocal(one)) ? [...holders, own] : holders;
    for (const holder of all) this.#reportWritten(await distributor.write(holder));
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
    await checkMembersReady(this.ca, { endpoints, mustUseNewCa });
  }
}

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._@-]*$/;

/** The name is also used as a file name. */
function checkedName(name: string): string {
  if (namePattern.test(name)) return name;
  const allowed = "letters, digits, dots, dashes, underscores and @";
  throw invalidArgument(`a name may contain only ${allowed}: ${JSON.stringify(name)}`);
}
