// Distributes files: directly to this machine's member, and to other machines and clients through directories that
// are copied there.
//
//   <ca-dir>/members/m2/pki/   to be copied next to the settings file of m2
//   <ca-dir>/clients/alice/    to be copied to alice

import type { X509Certificate } from "node:crypto";
import { lchown, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type Account,
  asOwnerOfName,
  isRoot,
  makeDurableDirectory,
  pathExists,
  replaceFile,
  resolveAccount,
} from "../../platform/host/index.ts";
import { isRevocationListOf, readCertificates } from "../../platform/tls/index.ts";
import { AdminError, ioFailure } from "../error.ts";
import type { Ca, Issued, KeyPair } from "./ca.ts";
import { certificateDirectory, filesIn, type HostSettings, type MemberFiles } from "./host-settings.ts";

type OwnMember = Pick<HostSettings, "name" | "files">;
type Holder = Pick<Issued, "name" | "kind" | "hosts">;

export class Distributor {
  readonly #ca: Ca;
  readonly #settingsFile: string;
  readonly #host: OwnMember | undefined;
  readonly #owner: Account | undefined;
  readonly #undelivered = new Map<string, Holder>();

  /** @param host - Undefined if this machine has no member. */
  static async begin(ca: Ca, settingsFile: string, host: OwnMember | undefined): Promise<Distributor> {
    const owner = isRoot() ? await resolveAccount({ isService: true }) : undefined;
    return new Distributor(ca, { settingsFile, host, owner });
  }

  private constructor(
    ca: Ca,
    facts: { readonly settingsFile: string; readonly host: OwnMember | undefined; readonly owner: Account | undefined },
  ) {
    this.#ca = ca;
    this.#settingsFile = facts.settingsFile;
    this.#host = facts.host;
    this.#owner = facts.owner;
  }

  isLocal({ name, kind }: Pick<Holder, "name" | "kind">): boolean {
    return kind === "member" && name === this.#host?.name;
  }

  filesOf({ name, kind }: Pick<Holder, "name" | "kind">): MemberFiles {
    if (this.isLocal({ name, kind })) return this.#host!.files;
    if (kind === "client") return { ...filesIn(this.directoryOf({ name, kind }), name), revoked: [] };
    const directory = join(this.directoryOf({ name, kind }), "pki");
    return filesIn(directory, name);
  }

  /** The directory to copy to the holder. */
  directoryOf({ name, kind }: Pick<Holder, "name" | "kind">): string {
    return join(this.#ca.directory, `${kind}s`, name);
  }

  /** Call it before changing anything. @throws {AdminError} if a file of the holder may not be replaced */
  async check(holder: Pick<Holder, "name" | "kind">): Promise<void> {
    await checkFiles(this.filesOf(holder), this.#ca.known);
  }

  /** @param made - Undefined: only the CA bundle and the CRL. @returns the paths of changed files */
  async write(holder: Holder, made?: KeyPair): Promise<string[]> {
    const owner = holder.kind === "member" ? this.#owner : undefined;
    const options = { ca: this.#ca, owner };
    const written = await writeFiles(this.filesOf(holder), made, options);
    if (written.length > 0 && !this.isLocal(holder)) this.#undelivered.set(holder.name, holder);
    return written;
  }

  /** Commands that the operator still has to run. */
  steps(): string[] {
    return [...this.#undelivered.values()].map((holder) => {
      if (holder.kind === "member") return this.copyCommand(holder, ["pki"]);
      const { name } = holder;
      const flags = `--cacert ca.crt --cert ${name}.crt --key ${name}.key`;
      return `copy ${this.directoryOf(holder)} to ${name}    (etcdctl ${flags})`;
    });
  }

  /** tar preserves owners and modes. */
  copyCommand(holder: Holder, names: readonly string[]): string {
    const target = dirname(certificateDirectory(this.#settingsFile));
    return `tar -cC ${this.directoryOf(holder)} ${names.join(" ")} | ssh root@${holder.hosts[0]!} tar -xC ${target}`;
  }
}

// Writes certificates, keys and CRLs. Never replaces files of another CA.

interface WriteOptions {
  readonly ca: Ca;
  /** Owner of files written by root. @default the current user */
  readonly owner: Account | undefined;
}

/** @throws {AdminError} if a file exists and is not from this CA */
async function checkFiles({ pairs, caBundle, revoked }: MemberFiles, known: readonly X509Certificate[]): Promise<void> {
  for (const path of caBundle) await checkReplaceable(path, (bytes) => areAmong(known, bytes));
  for (const path of revoked) await checkReplaceable(path, (bytes) => isRevocationListOf(known, bytes));
  for (const { cert, key } of pairs) {
    await checkReplaceable(cert, (bytes) => isSignedBy(known, bytes));
    if (!(await pathExists(cert))) await checkReplaceable(key, () => false);
  }
}

/**
 * Writes all files of a holder; without `made`, only the CA bundle and the CRL.
 * @returns the paths of changed files
 * @throws {AdminError}
 */
async function writeFiles(
  { pairs, caBundle, revoked }: MemberFiles,
  made: KeyPair | undefined,
  { ca, owner }: WriteOptions,
): Promise<string[]> {
  // The certificate is written before the key: after a crash in between, it proves that the key may be replaced.
  const files = [
    ...caBundle.map((path) => ({ path, content: ca.trusted, mode: 0o644 })),
    ...revoked.map((path) => ({ path, content: ca.revocationList, mode: 0o644 })),
    ...(made === undefined
      ? []
      : pairs.flatMap(({ cert, key }) => [
          { path: cert, content: made.certificate, mode: 0o644 },
          { path: key, content: made.key, mode: 0o600 },
        ])),
  ];
  const written: string[] = [];
  for (const { path, content, mode } of files) {
    const old = await readFile(path).catch(() => undefined);
    if (old?.equals(Buffer.from(content)) === true) continue;
    try {
      // Replacing a file follows no link in its directory, so only the path to that directory matters.
      await asOwnerOfName(dirname(path), async () => {
        await makeDirectory(dirname(path), owner);
        await replaceFile(path, content, { mode, owner: owner && ownership(owner) });
      });
    } catch (error) {
      throw ioFailure(`cannot write ${path}: ${(error as Error).message}`);
    }
    written.push(path);
  }
  return written;
}

function ownership({ uid, gids }: Account): { readonly uid: number; readonly gid: number } {
  return { uid, gid: gids[0]! };
}

/** An existing directory keeps its owner and mode. */
async function makeDirectory(path: string, owner: Account | undefined): Promise<void> {
  if (await pathExists(path)) return;
  await makeDurableDirectory(path, { mode: 0o700 });
  if (owner !== undefined) await lchown(path, owner.uid, owner.gids[0]!);
}

async function checkReplaceable(path: string, isAppliance: (bytes: Buffer) => boolean): Promise<void> {
  if (!(await pathExists(path)) || isAppliance(await readFile(path))) return;
  const advice = "move it away, or configure another path";
  throw new AdminError(`${path} was not issued by this CA and will not be replaced: ${advice}`);
}

function certificatesIn(bytes: Buffer): readonly X509Certificate[] {
  try {
    return readCertificates({ setting: "", path: "" }, bytes);
  } catch {
    return [];
  }
}

function areAmong(known: readonly X509Certificate[], bytes: Buffer): boolean {
  const found = certificatesIn(bytes);
  const isKnown = (one: X509Certificate) => known.some(({ raw }) => raw.equals(one.raw));
  return found.length > 0 && found.every(isKnown);
}

function isSignedBy(known: readonly X509Certificate[], bytes: Buffer): boolean {
  const [first] = certificatesIn(bytes);
  return first !== undefined && known.some(({ publicKey }) => first.verify(publicKey));
}
