// Copies backups and recorded changes to the copy store, and encrypts them if age recipients are configured. A copy is
// never replaced.
import { createReadStream } from "node:fs";
import { readdir, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Account, actAs, pathExists } from "../../platform/host/index.ts";
import { type Backup, listBackups, listMarkers, parseBackups, parseStem, scratchName } from "./backup-directory.ts";
import { parseChangeFileName } from "./change-file.ts";
import { findNextPiece, groupPieces, type Piece, parseOffset, reachesSize } from "./change-pieces.ts";
import { formatClusterFile, type MachineFacts, nameClusterFile } from "./cluster-file.ts";
import { type CopySettings, openCopyStore } from "./copies.ts";
import type { CopyStore } from "./copy-store.ts";
import { type Encryption, encryptedSuffix, openEncryption, withoutEncryptedSuffix } from "./encryption.ts";
import { quietBytesMax, roundsPerListingMax } from "./limits.ts";
import { listCopies, toStem } from "./list-copies.ts";
import {
  checkNewWriter,
  findOwnSeries,
  listClaims,
  nameClaim,
  openSeries,
  rejectEncrypted,
  type Series,
} from "./series.ts";
import { consentName, readClusterState, recallCluster } from "./state-files.ts";

interface CopierOptions {
  readonly copies: CopySettings;
  readonly directory: string;
  /** The account that root reads and writes the local files as. */
  readonly owner: Account | undefined;
  /** A temporary file, which no other process uses. */
  readonly staged: string;
  /** Set by the recorder, which skips the snapshots while a backup is running, since that backup copies them. */
  readonly isRecorder?: boolean;
}

/** One pass over the directory. */
interface Round {
  readonly store: CopyStore;
  readonly encryption: Encryption | undefined;
  /** The suffix of the copies' names, which is empty unless they are encrypted. */
  readonly suffix: string;
  readonly copied: string[];
  readonly failures: string[];
}

interface Upload {
  readonly name: string;
  /** A path, or a function that writes a temporary file. */
  readonly source: string | ((to: string) => Promise<void>);
}

export class Copier {
  readonly #options: CopierOptions;
  /** The copies of the local backups and of the newest one. A listing takes many requests, so it is cached. */
  #there = new Map<string, number | undefined>();
  #roundsUntilListing = 0;
  /** The member of the series that `#there` lists. */
  #member = "";
  /** The stems of the local backups and change files. */
  #stems: ReadonlySet<string> = new Set();
  /** The name of the last failed upload. A copy command may have left a partial file under that name. */
  #failedName: string | undefined;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  /**
   * Uploads everything that the store lacks, newest first.
   * @returns the names of the new copies
   * @throws {Error} if an upload failed, but only after all uploads were attempted
   */
  async copy(machine: MachineFacts): Promise<string[]> {
    const { directory, isRecorder } = this.#options;
    const entries = await readdir(directory, { withFileTypes: true });
    const names = entries.filter((entry) => entry.isFile()).map(({ name }) => name);
    const backups = isRecorder && entries.some(({ name }) => name === scratchName) ? [] : parseBackups(names);
    const stems = new Set(names.filter((name) => parseStem(name) !== undefined).map(toStem));
    if (!stems.isSubsetOf(this.#stems)) this.#roundsUntilListing = 0;
    this.#stems = stems;
    const round = await this.#begin(backups, machine);
    const attempt = (name: string, work: Promise<void>): Promise<void> =>
      work.catch(async (error: Error) => {
        // A concurrent backup may have pruned the file, which is not a failure.
        if (await pathExists(join(directory, name))) round.failures.push(`${name}: ${error.message}`);
      });
    for (const backup of backups) {
      if (backup === backups[0]) await attempt(backup.name, this.#copyClusterFile(round, { backup, machine }));
      await attempt(backup.name, this.#copyBackup(round, backup));
    }
    const hasNewBackup = round.copied.length > 0;
    const pieces = groupPieces([...this.#there.keys()].filter((name) => name.endsWith(`.changes${round.suffix}`)));
    for (const [n, file] of (await this.#selectChangeFiles(names)).entries()) {
      await attempt(file, this.#copyChanges(round, { file, copied: pieces.get(file) ?? [], isGrowing: n === 0 }));
    }
    const [failure, ...others] = round.failures;
    if (failure !== undefined) {
      this.#roundsUntilListing = 0;
      throw new Error(failure + (others.length === 0 ? "" : ` (and ${others.length} more)`));
    }
    if (hasNewBackup) await this.#confirm(round);
    return round.copied;
  }

  /** Whether the store is known to have this backup. */
  has(name: string): boolean {
    return this.#there.has(name) || this.#there.has(name + encryptedSuffix);
  }

  async #begin(backups: readonly Backup[], machine: MachineFacts): Promise<Round> {
    const { copies, owner } = this.#options;
    const encryption = copies.recipients?.length ? await openEncryption(copies.recipients) : undefined;
    const suffix = encryption === undefined ? "" : encryptedSuffix;
    const whole = await openCopyStore(copies, owner);
    // If the cached listing lacks a backup, list again: the process that made the backup has probably copied it.
    if (this.#roundsUntilListing-- <= 0 || backups.some(({ name }) => !this.#there.has(name + suffix))) {
      this.#roundsUntilListing = 0;
      const series = await this.#claimSeries(whole, { ...machine, isEncrypted: encryption !== undefined });
      this.#member = series.member;
      await this.#list(series);
    }
    if (encryption === undefined) rejectEncrypted(whole, this.#there.keys());
    return { store: openSeries(whole, this.#member), encryption, suffix, copied: [], failures: [] };
  }

  /** Returns this machine's series, with a claim for its newest backup. @throws {Error} if it must not write there */
  async #claimSeries(whole: CopyStore, machine: MachineFacts & { readonly isEncrypted: boolean }): Promise<Series> {
    const { directory, owner } = this.#options;
    const [newest] = await listBackups(directory);
    const { series, isContinued } = await findOwnSeries(whole, { ...machine, directory });
    if (newest === undefined) return series;
    const clusterId = (await recallCluster(directory))?.view?.clusterId ?? "";
    const claims = await listClaims(whole);
    if (!isContinued) await checkNewWriter(whole, { ...machine, directory, clusterId, claims });
    const name = nameClaim({ member: series.member, clusterId }, newest);
    if (!claims.some((claim) => claim.name === name))
      await this.#upload(whole, { name, source: (to) => writeNew(to, "") });
    await actAs(owner, () => rm(join(directory, consentName), { force: true }));
    return series;
  }

  async #list(store: CopyStore): Promise<void> {
    this.#roundsUntilListing = 0;
    const isEnough = (names: readonly string[]): boolean => parseBackups(names.map(withoutEncryptedSuffix)).length > 0;
    const copies = (await listCopies(store, { stems: this.#stems, isEnough })).filter(
      ({ name, sizeBytes }) => name !== this.#failedName || sizeBytes !== undefined,
    );
    this.#there = new Map(copies.map(({ name, sizeBytes }) => [name, sizeBytes]));
    this.#roundsUntilListing = roundsPerListingMax;
  }

  /** Checks that the store lists the new copies, because a restore can find only copies that are listed. */
  async #confirm({ store, copied }: Round): Promise<void> {
    await this.#list(store);
    const missing = copied.find((name) => !this.#there.has(name));
    if (missing === undefined) return;
    throw new Error(`${store.place} accepted ${missing}, but does not list it; check ETCD_BACKUP_COPY_TO`);
  }

  /**
   * Returns the change files to copy, newest first. Files written after a restore or recovery are held back until a
   * snapshot from after that event is copied. Otherwise they would seem to continue a snapshot of the old history.
   */
  async #selectChangeFiles(names: readonly string[]): Promise<string[]> {
    const sinceMs = (await readClusterState(this.#options.directory))?.historySinceMs ?? 0;
    const copied = parseBackups([...this.#there.keys()].map(withoutEncryptedSuffix));
    const firstMs = copied.findLast(({ takenAtMs }) => takenAtMs >= sinceMs)?.takenAtMs ?? Number.POSITIVE_INFINITY;
    const hasSnapshot = (atMs = 0): boolean => atMs < sinceMs || atMs >= firstMs;
    return names
      .filter((name) => parseChangeFileName(name) !== undefined && hasSnapshot(parseStem(name)?.takenAtMs))
      .sort()
      .reverse();
  }

  async #copyBackup(round: Round, backup: Backup): Promise<void> {
    const { name } = backup;
    const { encryption, suffix } = round;
    const from = join(this.#options.directory, name);
    for (const marker of listMarkers(backup))
      await this.#put(round, { name: marker, source: (to) => writeNew(to, "") });
    await this.#put(round, {
      name: name + suffix,
      source: encryption ? (to) => encryption.encryptFile({ from, to }) : from,
    });
  }

  async #copyChanges(
    round: Round,
    { file, copied, isGrowing }: { file: string; copied: readonly Piece[]; isGrowing: boolean },
  ): Promise<void> {
    const { encryption, suffix } = round;
    const from = join(this.#options.directory, file);
    const { size } = await stat(from);
    if (reachesSize(copied, size)) return;
    const piece = await actAs(this.#options.owner, () => findNextPiece(from, { file, copied }));
    if (piece === undefined) return;
    const range = { start: parseOffset(piece.from), end: parseOffset(piece.to) - 1 };
    if (isGrowing && !piece.hasChanges && range.end - range.start < quietBytesMax) return;
    const source = (to: string): Promise<void> =>
      encryption?.encryptFile({ from, to }, range) ?? writeNew(to, createReadStream(from, range));
    await this.#put(round, { name: piece.name + suffix, source });
  }

  /** Uploads a new version of the cluster file if the members, the CA or the settings have changed. */
  async #copyClusterFile(round: Round, { backup, machine }: { backup: Backup; machine: MachineFacts }): Promise<void> {
    const { encryption } = round;
    if (encryption === undefined) return;
    const text = await formatClusterFile((await recallCluster(this.#options.directory))?.view, machine);
    const name = nameClusterFile(text, { backup, copies: this.#there.keys() });
    await this.#put(round, { name, source: (to) => encryption.encryptText(text, to) });
  }

  /** Does nothing if the copy exists. */
  async #put({ store, copied }: Round, { name, source }: Upload): Promise<void> {
    if (this.#there.has(name)) return;
    await this.#upload(store, { name, source }).catch((error: unknown) => {
      this.#failedName = name;
      throw error;
    });
    if (this.#failedName === name) this.#failedName = undefined;
    this.#there.set(name, undefined);
    copied.push(name);
  }

  async #upload(store: CopyStore, { name, source }: Upload): Promise<void> {
    const { owner, staged } = this.#options;
    const discard = (): Promise<void> => actAs(owner, () => rm(staged, { force: true }));
    try {
      await discard();
      if (typeof source !== "string") await actAs(owner, () => source(staged));
      await store.put(typeof source === "string" ? source : staged, name);
    } finally {
      await discard();
    }
  }
}

function writeNew(path: string, content: string | AsyncIterable<Buffer>): Promise<void> {
  return writeFile(path, content, { flag: "wx", mode: 0o600 });
}
