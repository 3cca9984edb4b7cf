// The cluster's CA: its keys, and the certificates that it has issued and revoked. All of it is in
// one file that is replaced atomically, so a crash leaves the state before or after a command.
//
//   <ca-dir>/authority.json   { signing, next, former, past, issued, list }
//
// During a rotation there are two CAs. First the new one is `next`: trusted, but it does not sign yet.
// Then it is `signing`, and the old one is `former`: trusted until none of its certificates is in use.

import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { makeDurableDirectory, replaceFile, tryLock } from "../../platform/host/index.ts";
import {
  type CertificateRequest,
  issueCertificate,
  issueRevocationList,
  type SubjectParts,
} from "../../platform/tls/index.ts";
import { AdminError, ioFailure } from "../error.ts";

/**
 * A SAN in all member certificates and in no client certificate. The peer port accepts only certificates that have
 * it.
 */
export const memberSan = "etcd-member";

const dayMs = 24 * 3_600_000;
/** For machines whose clock is behind. */
const backdatedMs = 3_600_000;
const caDays = 3_650;

export interface Issued {
  readonly name: string;
  readonly kind: "member" | "client";
  readonly hosts: readonly string[];
  readonly serialNumber: string;
  /** Serial number of the CA's certificate. */
  readonly issuer: string;
  readonly from: string;
  readonly to: string;
  readonly revokedAt?: string;
  /** Its files are not written yet. */
  readonly isPending?: boolean;
}

/** Certificate and key, as PEM. */
interface Signer {
  readonly certificate: string;
  readonly key: string;
}

interface Content {
  readonly signing: Signer;
  readonly next?: Signer;
  readonly former?: string;
  /** Certificates of earlier CAs: files that they signed may be replaced. */
  readonly past: readonly string[];
  readonly issued: readonly Issued[];
  readonly list: RevocationList;
}

interface RevocationList {
  readonly number: number;
  /** As base64. */
  readonly der: string;
}

/** Progress of a CA rotation. */
type Rotation = "none" | "introduced" | "replaced";

/** Certificate and key, as PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface HolderRequest {
  readonly name: string;
  readonly kind: Issued["kind"];
  readonly hosts: readonly string[];
  readonly days: number;
}

interface OpenOptions {
  readonly now: Date;
  /** Whether to create the CA if there is none. */
  readonly mayCreate?: boolean;
}

export class Ca {
  readonly path: string;
  readonly directory: string;
  /** Whether this process has created it. */
  readonly isNew: boolean;
  readonly #now: Date;
  readonly #lock: { release(): void };
  #content: Content;

  /** Locks the CA until `close`. @throws {AdminError} */
  static async open(directory: string, { now, mayCreate = false }: OpenOptions): Promise<Ca> {
    const path = join(directory, "authority.json");
    let found = await readContent(path);
    if (found === undefined && !mayCreate) {
      const advice = "create one with etcdctl certs init, or use --ca-dir";
      throw new AdminError(`there is no CA in ${directory}: ${advice}`);
    }
    const isNew = found === undefined;
    try {
      await makeDurableDirectory(directory, { mode: 0o700 });
      const lock = tryLock(join(directory, ".lock"));
      if (lock === undefined) throw new Error("another etcdctl is using it");
      found = (await readContent(path)) ?? (await newContent(now));
      const ca = new Ca(path, found, { directory, isNew, now, lock });
      if (isNew) await ca.#save(found);
      return ca;
    } catch (error) {
      if (error instanceof AdminError) throw error;
      throw ioError(`cannot use ${directory}`, error);
    }
  }

  private constructor(
    path: string,
    content: Content,
    options: Pick<Ca, "directory" | "isNew"> & { readonly now: Date; readonly lock: { release(): void } },
  ) {
    this.path = path;
    this.directory = options.directory;
    this.isNew = options.isNew;
    this.#now = options.now;
    this.#lock = options.lock;
    this.#content = content;
  }

  close(): void {
    this.#lock.release();
  }

  get certificate(): X509Certificate {
    return new X509Certificate(this.#content.signing.certificate);
  }

  get rotation(): Rotation {
    if (this.#content.next !== undefined) return "introduced";
    return this.#content.former === undefined ? "none" : "replaced";
  }

  /** The CAs that members and clients have to trust, as PEM. */
  get trusted(): string {
    const { signing, next, former = "" } = this.#content;
    return signing.certificate + (next?.certificate ?? "") + former;
  }

  /** All CAs, including earlier ones. */
  get known(): readonly X509Certificate[] {
    const { signing, next, former, past } = this.#content;
    const all = [signing.certificate, next?.certificate, former, ...past];
    return all.flatMap((pem) => (pem === undefined ? [] : [new X509Certificate(pem)]));
  }

  /** Certificates that have not expired, including revoked ones; the newest first. */
  get issued(): readonly Issued[] {
    return this.#content.issued;
  }

  /** The newest certificate of each holder, unless it is revoked. */
  get holders(): readonly Issued[] {
    const newest = new Map<string, Issued>();
    for (const one of this.issued) if (!newest.has(one.name)) newest.set(one.name, one);
    return [...newest.values()]
      .filter(({ revokedAt }) => revokedAt === undefined)
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Recorded before it is written anywhere, as only recorded certificates can be revoked. Call `markWritten` when its
   * files are written.
   */
  async issue({ name, kind, hosts, days }: HolderRequest): Promise<KeyPair> {
    const to = new Date(this.#now.getTime() + days * dayMs);
    const isMember = kind === "member";
    const { certificate, key } = await this.#sign(this.#content.signing, {
      subject: [
        ["O", "etcd"],
        ["CN", name],
      ],
      hosts: isMember ? [...hosts, memberSan] : hosts,
      to,
      usages: isMember ? ["serverAuth", "clientAuth"] : ["clientAuth"],
    });
    const record: Issued = {
      name,
      kind,
      hosts,
      serialNumber: certificate.serialNumber,
      issuer: this.certificate.serialNumber,
      from: certificate.validFromDate.toISOString(),
      to: certificate.validToDate.toISOString(),
      isPending: true,
    };
    await this.#save({ ...this.#content, issued: [record, ...this.issued] });
    return { certificate: certificate.toString(), key };
  }

  /** Records that the files of the holder are written. */
  async markWritten(name: string): Promise<void> {
    const issued = this.issued.map(({ isPending, ...one }) =>
      isPending === true && one.name !== name ? { ...one, isPending } : one,
    );
    await this.#save({ ...this.#content, issued });
  }

  /** A certificate valid for a few minutes, to test whether members trust the newest CA. It is not recorded. */
  async issueProbe(name: string): Promise<KeyPair & { readonly caCertificate: string }> {
    const signer = this.#content.next ?? this.#content.signing;
    const to = new Date(this.#now.getTime() + probeMs);
    const request = { subject: [["CN", name]] as const, to, usages: ["clientAuth"] as const };
    const { certificate, key } = await this.#sign(signer, request);
    return { certificate: certificate.toString(), key, caCertificate: signer.certificate };
  }

  /** Revokes all certificates of the holder. @returns false if there is none left to revoke */
  async revoke(name: string): Promise<boolean> {
    const revokedAt = this.#now.toISOString();
    const isLeft = (one: Issued) => one.name === name && one.revokedAt === undefined;
    if (!this.issued.some(isLeft)) return false;
    const issued = this.issued.map((one) => (isLeft(one) ? { ...one, revokedAt } : one));
    await this.#save(withNewList({ ...this.#content, issued }, this.#now));
    return true;
  }

  /** The CRL, as DER. */
  get revocationList(): Buffer {
    return Buffer.from(this.#content.list.der, "base64");
  }

  /** Creates a second CA, which does not sign yet. */
  async introduceNext(): Promise<void> {
    await this.#save({ ...this.#content, next: await makeSigner(this.#now) });
  }

  /** From now on the second CA signs. */
  async useNext(): Promise<void> {
    const { next, signing, ...rest } = this.#content;
    const replaced = { ...rest, signing: next!, former: signing.certificate };
    await this.#save(withNewList(replaced, this.#now));
  }

  /** Stops trusting the old CA. */
  async dropFormer(): Promise<void> {
    const { former, past, ...rest } = this.#content;
    await this.#save({ ...rest, past: [former!, ...past] });
  }

  async #sign(
    signer: Signer,
    request: Omit<CertificateRequest, "from" | "publicKey">,
  ): Promise<{ readonly certificate: X509Certificate; readonly key: string }> {
    const ca = new X509Certificate(signer.certificate);
    const { publicKey, privateKey } = newKeys();
    const end = Math.min(request.to.getTime(), ca.validToDate.getTime());
    const certificate = await issueCertificate(
      { ...request, to: new Date(end), from: this.#backdated, publicKey },
      { subject: subjectOf(ca), privateKey: createPrivateKey(signer.key) },
    );
    return { certificate, key: pemOf(privateKey) };
  }

  get #backdated(): Date {
    return new Date(this.#now.getTime() - backdatedMs);
  }

  async #save(content: Content): Promise<void> {
    const issued = content.issued.filter(({ to }) => new Date(to) > this.#now);
    const text = `${JSON.stringify({ ...content, issued }, undefined, 2)}\n`;
    try {
      await replaceFile(this.path, text, { mode: 0o600 });
    } catch (error) {
      throw ioError(`cannot write ${this.path}`, error);
    }
    this.#content = { ...content, issued };
  }
}

const probeMs = 600_000;

async function readContent(path: string): Promise<Content | undefined> {
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw ioError(`cannot read ${path}`, error);
  }
  try {
    const content = JSON.parse(text) as Content;
    createPrivateKey(content.signing.key);
    return content;
  } catch (cause) {
    const advice = "it is damaged; restore it from a backup";
    throw ioFailure(`cannot use ${path}: ${advice}`, { cause });
  }
}

async function newContent(now: Date): Promise<Content> {
  const signing = await makeSigner(now);
  return withNewList({ signing, past: [], issued: [], list: { number: 0, der: "" } }, now);
}

/** A CRL is valid until it is replaced, so it expires with the CA. */
function withNewList(content: Content, now: Date): Content {
  const { signing, issued, list } = content;
  const certificate = new X509Certificate(signing.certificate);
  const revoked = issued.flatMap(({ serialNumber, revokedAt }) =>
    revokedAt === undefined ? [] : [{ serialNumber, at: new Date(revokedAt) }],
  );
  const number = list.number + 1;
  const der = issueRevocationList(
    { certificate, privateKey: createPrivateKey(signing.key) },
    { revoked, number, from: now, nextUpdate: certificate.validToDate },
  );
  return { ...content, list: { number, der: der.toString("base64") } };
}

/** Each CA has its own name, so that the issuer of a certificate is unambiguous. */
async function makeSigner(now: Date): Promise<Signer> {
  const name = `etcd CA ${now.toISOString().slice(0, 10)} ${randomBytes(3).toString("hex")}`;
  const subject: SubjectParts = [["CN", name]];
  const { publicKey, privateKey } = newKeys();
  const certificate = await issueCertificate(
    {
      subject,
      publicKey,
      isCa: true,
      from: new Date(now.getTime() - backdatedMs),
      to: new Date(now.getTime() + caDays * dayMs),
    },
    { subject, privateKey },
  );
  return { certificate: certificate.toString(), key: pemOf(privateKey) };
}

function subjectOf({ subject }: X509Certificate): SubjectParts {
  return [["CN", subject.slice("CN=".length)]];
}

function newKeys(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

function pemOf(privateKey: KeyObject): string {
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

function ioError(what: string, cause: unknown): AdminError {
  return ioFailure(`${what}: ${(cause as Error).message}`, { cause });
}
