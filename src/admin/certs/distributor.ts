// Distributes files: directly to this machine's member, and to other machines and clients through staged files.

import { dirname, join } from "node:path";
import { shellQuote } from "../../platform/base/index.ts";
import type { Ca } from "./ca.ts";
import type { KeyPair } from "./ca-state.ts";
import { FileWriter } from "./file-writer.ts";
import {
  checkFiles,
  type HolderFiles,
  listIdentities,
  type PairFiles,
  writePairs,
  writeTrust,
} from "./holder-files.ts";
import { certificateDirectory, type HostSettings } from "./host-settings.ts";
import { loadMachineId } from "./machine-id.ts";
import type { CertPaths } from "./paths.ts";
import { locateStagedFiles, type Named } from "./staged-files.ts";

type OwnMember = Pick<HostSettings, "name" | "files">;

export interface Recipient extends Named {
  readonly hosts: readonly string[];
}

export class Distributor {
  readonly #ca: Ca;
  readonly #paths: CertPaths;
  readonly #host: OwnMember | undefined;
  readonly #serviceWriter: FileWriter;
  readonly #undelivered = new Map<string, Recipient>();

  /** @param host - Undefined if this machine has no member. */
  static async begin(ca: Ca, paths: CertPaths, host: OwnMember | undefined): Promise<Distributor> {
    return new Distributor(ca, { paths, host, writer: await FileWriter.forService(paths.writeLog) });
  }

  private constructor(
    ca: Ca,
    facts: { readonly paths: CertPaths; readonly host: OwnMember | undefined; readonly writer: FileWriter },
  ) {
    this.#ca = ca;
    this.#paths = facts.paths;
    this.#host = facts.host;
    this.#serviceWriter = facts.writer;
  }

  isLocal({ name, kind }: Named): boolean {
    return kind === "member" && name === this.#host?.name;
  }

  /** Undefined unless this machine's member has a certificate of a shared CA. */
  async loadOwnMachineId(): Promise<string | undefined> {
    return this.#host && loadMachineId(this.#host.files.pairs[0]!.cert);
  }

  filesOf(holder: Named): HolderFiles {
    return this.isLocal(holder) ? this.#host!.files : locateStagedFiles(this.#paths.caDirectory, holder).files;
  }

  /** Returns the files of the admin and backup identities, which only members have. */
  identitiesOf(holder: Named): ReturnType<typeof listIdentities> {
    return holder.kind === "member" ? listIdentities(holder.name, this.filesOf(holder)) : [];
  }

  /** The directory to copy to the holder. */
  directoryOf(holder: Named): string {
    return locateStagedFiles(this.#paths.caDirectory, holder).directory;
  }

  /**
   * Checks the holder's existing files. Call this before changing anything.
   * @throws {AdminError} if a file of the holder may not be replaced
   */
  async check(holder: Named): Promise<void> {
    await checkFiles(this.filesOf(holder), this.#ca.known);
  }

  /** Writes the CA bundle and the CRL. @returns the paths of changed files */
  async writeTrust(holder: Recipient): Promise<string[]> {
    return this.#note(holder, await writeTrust(this.#writerFor(holder), this.filesOf(holder), this.#ca));
  }

  /** @returns the paths of the files */
  async writePairs(holder: Recipient, pairs: readonly PairFiles[], made: KeyPair): Promise<string[]> {
    return this.#note(holder, await writePairs(this.#writerFor(holder), pairs, made));
  }

  /** Commands that the operator still has to run. */
  steps(): string[] {
    return [...this.#undelivered.values()].map((holder) => {
      if (holder.kind !== "client") return this.copyCommand(holder, ["pki"]);
      const { name } = holder;
      const flags = `--cacert ca.crt --cert ${name}.crt --key ${name}.key`;
      return `copy ${this.directoryOf(holder)} to ${name}, and delete it here    (etcdctl ${flags})`;
    });
  }

  /** Returns the command that moves files to the holder, so that no key stays here. Tar preserves owners and modes. */
  copyCommand(holder: Recipient, names: readonly string[]): string {
    const target = dirname(certificateDirectory(this.#paths.settingsFile));
    const host = holder.hosts[0] ?? holder.name;
    const source = this.directoryOf(holder);
    const copies = names.map((name) => shellQuote(join(source, name))).join(" ");
    return `tar -cC ${source} ${names.join(" ")} | ssh root@${host} tar -xC ${target} && rm -r ${copies}`;
  }

  #writerFor({ kind }: Named): FileWriter {
    return kind === "client" ? FileWriter.forUser(this.#paths.writeLog) : this.#serviceWriter;
  }

  #note(holder: Recipient, written: string[]): string[] {
    if (written.length > 0 && !this.isLocal(holder)) this.#undelivered.set(holder.name, holder);
    return written;
  }
}
