// The cluster's CA: its keys, and the certificates that it has issued and revoked. All of it is in one file that is
// replaced atomically, so a crash leaves the state before or after a command.

import { hash, type KeyObject, X509Certificate } from "node:crypto";
import { isMachineId } from "../../platform/tls/index.ts";
import { AdminError } from "../error.ts";
import { CaFile, type CaPlace } from "./ca-file.ts";
import {
  type CaState,
  findOwnerId,
  formatTrusted,
  type HolderKind,
  type Issued,
  type KeyPair,
  listRecords,
  mergeCaStates,
  sortByExpiry,
} from "./ca-state.ts";
import { findInitMachine } from "./left-behind.ts";
import { backdatedMs, createSigner, dayMs, generateKey, type Holder, sign, withNewList } from "./signing.ts";

/** Progress of a CA rotation. */
type Rotation = "none" | "introduced" | "replaced";

/** The record of a certificate of a member, proxy or client, as opposed to an admin or backup identity. */
export type HolderRecord = Issued & { readonly kind: HolderKind };

interface OpenOptions {
  readonly now: Date;
  /** A time that has passed even if `now` is wrong. Machines' records that ended before it are dropped. @default 0 */
  readonly pastMs?: number;
  /** What to do if there is no CA yet: create one, or start from a copy. @default fail */
  readonly ifMissing?: "create" | CaState | undefined;
}

const probeMs = 600_000;

/**
 * The maximum number of certificates of one kind that a machine may get in a day. It bounds the size of the CA's state,
 * since every copy keeps the record of a certificate until it expires.
 */
export const renewalsPerDayMax = 8;

/**
 * An open CA. It holds the lock of the CA's file from `open` to `close`, except during `whileUnlocked`. Every change is
 * written to the file before the method returns, except in a `batch`. The CRL is regenerated whenever revocations
 * change.
 */
export class Ca {
  readonly place: CaPlace;
  /** Whether the CA's file was created when this object was opened. */
  readonly isNew: boolean;
  readonly #now: Date;
  readonly #pastMs: number;
  readonly #file: CaFile;
  #state: CaState;
  /** The state in the file, while a batch runs. */
  #written: CaState | undefined;

  /** Locks the CA until `close`. @throws {AdminError} */
  static async open(place: CaPlace, { now, pastMs = 0, ifMissing }: OpenOptions): Promise<Ca> {
    const file = new CaFile(place);
    if (ifMissing === undefined && !(await file.exists())) {
      const advice = "create one with etcdctl certs init, or use --ca-dir";
      throw new AdminError(`there is no CA in ${place.directory}: ${advice}`);
    }
    await file.lock();
    try {
      const found = await file.read();
      let state = found ?? (typeof ifMissing === "object" ? ifMissing : await createState(now));
      if (lacksMachines(state)) state = withNewList(state, now);
      if (state !== found) await file.write(state);
      const ca = new Ca(file, state, { isNew: found === undefined, now, pastMs });
      // The clock was ahead when these records were moved.
      if (state.expired?.some(({ to }) => new Date(to) > now)) await ca.merge(state);
      return ca;
    } catch (error) {
      file.unlock();
      throw error;
    }
  }

  private constructor(
    file: CaFile,
    state: CaState,
    { isNew, now, pastMs }: { readonly isNew: boolean; readonly now: Date; readonly pastMs: number },
  ) {
    this.place = file.place;
    this.isNew = isNew;
    this.#now = now;
    this.#pastMs = pastMs;
    this.#file = file;
    this.#state = state;
  }

  close(): void {
    this.#file.unlock();
  }

  /**
   * Releases the lock while `work` runs, so that this machine's member can change the CA, and then rereads the state.
   * @throws {AdminError}
   */
  async whileUnlocked<T>(work: () => Promise<T>): Promise<T> {
    this.#file.unlock();
    const result = await work();
    await this.#file.lock();
    await this.reread();
    return result;
  }

  /**
   * Writes the records that `work` adds or updates once, after it. Its certificates must not leave this machine until
   * then, and it must not release the lock.
   */
  async batch<T>(work: () => Promise<T>): Promise<T> {
    this.#written = this.#state;
    try {
      return await work();
    } finally {
      const changed = this.#state;
      [this.#state, this.#written] = [this.#written, undefined];
      if (changed !== this.#state) await this.#save(changed);
    }
  }

  async reread(): Promise<void> {
    this.#state = (await this.#file.read()) ?? this.#state;
  }

  get path(): string {
    return this.#file.path;
  }

  get state(): CaState {
    return this.#state;
  }

  get certificate(): X509Certificate {
    return new X509Certificate(this.#state.signing.certificate);
  }

  get rotation(): Rotation {
    if (this.#state.next !== undefined) return "introduced";
    return this.#state.former === undefined ? "none" : "replaced";
  }

  get step(): number {
    return this.#state.step ?? 0;
  }

  /** The CAs that members and clients have to trust, as PEM. */
  get trusted(): string {
    return formatTrusted(this.#state);
  }

  /** All CAs, including earlier ones. */
  get known(): readonly X509Certificate[] {
    const { signing, next, former, past } = this.#state;
    const all = [signing.certificate, next?.certificate, former, ...past];
    return all.flatMap((pem) => (pem === undefined ? [] : [new X509Certificate(pem)]));
  }

  /** Changes with the rotation and the revocations. Unlike the CRL's bytes, it is equal for copies that agree. */
  digestTrust(): string {
    const machines = Object.keys(this.#state.revokedMachines ?? {}).sort();
    return hash("sha256", JSON.stringify([this.step, this.trusted, describeList(this.#state), machines])).slice(0, 16);
  }

  /** The CRL, as DER. */
  get revocationList(): Buffer {
    return Buffer.from(this.#state.list.der, "base64");
  }

  /** Certificates of members, proxies and clients that have not expired, including revoked ones; the newest first. */
  get issued(): readonly HolderRecord[] {
    return this.#state.issued.filter((one): one is HolderRecord => one.kind !== "admin" && one.kind !== "backup");
  }

  /** The newest certificate of each holder that is not revoked. */
  get holders(): readonly HolderRecord[] {
    const newest = new Map<string, HolderRecord>();
    for (const one of this.issued) if (one.revokedAt === undefined && !newest.has(one.name)) newest.set(one.name, one);
    return [...newest.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** The last rotation step that each holder has followed by itself. Those that do not renew themselves are absent. */
  listConfirmedSteps(): ReadonlyMap<string, number> {
    const steps = new Map<string, number>();
    for (const { name, revokedAt, confirmedStep } of this.issued) {
      if (revokedAt !== undefined || confirmedStep === undefined) continue;
      steps.set(name, Math.max(confirmedStep, steps.get(name) ?? 0));
    }
    return steps;
  }

  isRevoked({ serialNumber }: X509Certificate, machineId: string | undefined): boolean {
    const { revokedMachines = {} } = this.#state;
    const record = listRecords(this.#state).find((one) => one.serialNumber === serialNumber);
    return record?.revokedAt !== undefined || revokedMachines[machineId ?? ""] !== undefined;
  }

  /**
   * Whether the machine has reached `renewalsPerDayMax`. Only certificates of the signing CA count, so that the limit
   * never delays a rotation.
   */
  isRenewalLimited({ machineId, kind }: Holder, nowMs: number): boolean {
    const recent = this.#state.issued.filter(
      (one) =>
        one.machineId === machineId &&
        one.kind === kind &&
        Math.abs(nowMs - Date.parse(one.from) - backdatedMs) < dayMs,
    );
    if (recent.length < renewalsPerDayMax) return false;
    const { serialNumber } = this.certificate;
    return recent.filter(({ issuer }) => issuer === serialNumber).length >= renewalsPerDayMax;
  }

  /** Like `certify`, but generates a new key. Call `markWritten` once the holder's files are written. */
  async issue(holder: Holder, lifetimeMs: number): Promise<KeyPair> {
    const { publicKey, pem } = generateKey();
    const certificate = await sign(this.#state.signing, { holder, publicKey, lifetimeMs, now: this.#now });
    await this.#record({ ...this.#describe(certificate, holder), isPending: true });
    return { certificate: certificate.toString(), key: pem };
  }

  /** The certificate is recorded before it is returned, as a CRL can list only recorded serial numbers. */
  async certify(holder: Holder, publicKey: KeyObject, lifetimeMs: number): Promise<X509Certificate> {
    const certificate = await sign(this.#state.signing, { holder, publicKey, lifetimeMs, now: this.#now });
    await this.#record(this.#describe(certificate, holder));
    return certificate;
  }

  /** Records that the files of the holder are written. */
  async markWritten(name: string): Promise<void> {
    const settle = ({ isPending: _, ...one }: Issued): Issued => one;
    await this.#saveRecords(this.#state.issued.map((one) => (one.name === name ? settle(one) : one)));
  }

  /** Records that the holder renews itself, uses this certificate of the signing CA, and trusts the current CAs. */
  async confirm(certificate: X509Certificate, holder: Holder): Promise<void> {
    const { issued } = this.#state;
    const known = issued.find(({ serialNumber }) => serialNumber === certificate.serialNumber);
    if (known?.confirmedStep === this.step) return;
    // A CA from a backup does not know the certificates that were issued later.
    const confirmed = { ...(known ?? this.#describe(certificate, holder)), confirmedStep: this.step };
    if (known === undefined) await this.#record(confirmed);
    else await this.#saveRecords(issued.with(issued.indexOf(known), confirmed));
  }

  /** A certificate valid for a few minutes, to test whether members trust the newest CA. It is not recorded. */
  async issueProbe(name: string, machineId?: string): Promise<KeyPair & { readonly caCertificate: string }> {
    const signer = this.#state.next ?? this.#state.signing;
    const { publicKey, pem } = generateKey();
    const holder = { name, kind: "client", hosts: [], ...(machineId !== undefined && { machineId }) } as const;
    const certificate = await sign(signer, { holder, publicKey, lifetimeMs: probeMs, now: this.#now });
    return { certificate: certificate.toString(), key: pem, caCertificate: signer.certificate };
  }

  /**
   * Revokes a machine by its ID, whether or not any of its certificates is known. A name stands for the certificates
   * that have this name and no machine ID. The certificate for root that `init` has left on the machine goes with it.
   */
  async revoke(id: string): Promise<void> {
    const revokedAt = this.#now.toISOString();
    const { revokedMachines } = this.#state;
    const isRevoked = (one: Issued): boolean => findOwnerId(one) === id || findInitMachine(this.#state, one) === id;
    await this.#save({
      ...this.#state,
      expired: [],
      issued: listRecords(this.#state).map((one) => (isRevoked(one) ? { revokedAt, ...one } : one)),
      ...(isMachineId(id) && { revokedMachines: { [id]: revokedAt, ...revokedMachines } }),
    });
  }

  /** Merges another copy of this CA's state into this one, and saves the result. */
  async merge(other: CaState): Promise<void> {
    await this.#save(mergeCaStates(this.#state, other));
  }

  /** Continues with another CA's state. @returns the path of the file that keeps the present one */
  async replace(other: CaState): Promise<string> {
    const path = await this.#file.writeAside(this.#state, this.#now);
    await this.#file.write(other);
    this.#state = other;
    return path;
  }

  /** Creates a second CA, which does not sign yet. */
  async introduceNext(): Promise<void> {
    await this.#save({ ...this.#state, next: await createSigner(this.#now), step: this.step + 1 });
  }

  /** From now on the second CA signs. */
  async useNext(): Promise<void> {
    const { next, signing, ...rest } = this.#state;
    await this.#save({ ...rest, signing: next!, former: signing.certificate, step: this.step + 1 });
  }

  /** Stops trusting the old CA. */
  async dropFormer(): Promise<void> {
    const { former, past, ...rest } = this.#state;
    await this.#save({ ...rest, past: [former!, ...past], step: this.step + 1 });
  }

  #describe(certificate: X509Certificate, { name, kind, hosts, machineId, issuedOn, isFromInit }: Holder): Issued {
    return {
      name,
      kind,
      hosts,
      serialNumber: certificate.serialNumber,
      issuer: this.certificate.serialNumber,
      from: certificate.validFromDate.toISOString(),
      to: certificate.validToDate.toISOString(),
      sequence: Math.max(this.#state.issued[0]?.sequence ?? 0, this.#state.expired?.[0]?.sequence ?? 0) + 1,
      ...(machineId !== undefined && { machineId }),
      ...(issuedOn !== undefined && { issuedOn }),
      ...(isFromInit !== undefined && { isFromInit }),
    };
  }

  #record(record: Issued): Promise<void> {
    return this.#saveRecords([record, ...this.#state.issued]);
  }

  async #saveRecords(issued: readonly Issued[]): Promise<void> {
    if (this.#written === undefined) await this.#save({ ...this.#state, issued });
    else this.#state = { ...this.#state, issued };
  }

  /** Sets expired certificates aside, and keeps the CRL current. */
  async #save(changed: CaState): Promise<void> {
    let state = sortByExpiry(changed, { nowMs: this.#now.getTime(), pastMs: this.#pastMs });
    if (lacksMachines(state) || describeList(state) !== describeList(this.#state))
      state = withNewList(state, this.#now);
    if (JSON.stringify(state) === JSON.stringify(this.#state)) return;
    await this.#file.write(state);
    this.#state = state;
    this.#written &&= state;
  }
}

/** Whether the CRL lacks revoked machines. The set of them only grows, so comparing the counts is enough. */
function lacksMachines({ revokedMachines = {}, list }: CaState): boolean {
  return Object.keys(revokedMachines).length !== (list.machines ?? 0);
}

/** Returns a string that changes whenever the signing CA or the set of revoked serial numbers changes. */
function describeList(state: CaState): string {
  const revoked = listRecords(state).flatMap(({ serialNumber, revokedAt }) =>
    revokedAt === undefined ? [] : [serialNumber],
  );
  return state.signing.certificate + revoked.sort().join();
}

async function createState(now: Date): Promise<CaState> {
  return withNewList({ signing: await createSigner(now), past: [], issued: [], list: { number: 0, der: "" } }, now);
}
