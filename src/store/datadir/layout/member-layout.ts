// The renames that exchange the data in use for another version of it, without crossing a disk. A version has a label:
//
//   member.<label>         if `member` is an ordinary directory that can be renamed as a whole
//   <directory>/<label>    otherwise, in `member` and each pinned directory in it; and always in `--wal-dir`
import { join, resolve } from "node:path";
import { type MarkerDisk, removeTree } from "../../../platform/base/index.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import { isReservedName, keptName } from "./disks.ts";
import { memberPaths } from "./paths.ts";

export interface MemberLocation {
  readonly dataDir: string;
  /** `--wal-dir`; empty if the WAL is in the data directory. */
  readonly walDir: string;
}

/** A disk without links and mount points needs none of the additions. */
export interface LayoutDisk extends MarkerDisk {
  isPinned?(path: string): Promise<boolean>;
  removeTree?(path: string): Promise<void>;
}

export interface DiskLocation extends MemberLocation {
  readonly disk: LayoutDisk;
}

/** The directories that may have to stay in place, inner ones first. */
const memberParts = ["wal-dir", "wal", "snap", "store", "member"] as const;
export type MemberPart = (typeof memberParts)[number];

/** Matches WAL segments, including spare and damaged ones. A WAL directory may contain unrelated files too. */
const walFile = /\.wal(\.broken|\.damaged)?$|^\d\.tmp$/;

/** Returns the absolute path of `--wal-dir`, or "" if the WAL is in its default location. */
export function separateWalDir({ dataDir, walDir }: MemberLocation): string {
  return walDir === "" || resolve(walDir) === resolve(memberPaths(dataDir).wal) ? "" : resolve(walDir);
}

/**
 * Knows which of a member's directories must stay in place, and moves labelled versions of the data into and out of
 * them. A move can take several renames, so exchange.ts keeps a journal to complete it after a crash.
 */
export class MemberLayout {
  /** The parts whose directories stay in place, so that only their entries are moved. */
  readonly parts: readonly MemberPart[];
  readonly #disk: LayoutDisk;
  readonly #dataDir: string;
  readonly #member: string;
  readonly #walDir: string;
  readonly #isRenamed: boolean;

  constructor(location: DiskLocation, parts: readonly MemberPart[]) {
    this.parts = memberParts.filter((part) => parts.includes(part));
    this.#disk = location.disk;
    this.#dataDir = location.dataDir;
    this.#member = resolve(location.dataDir, "member");
    this.#walDir = separateWalDir(location);
    this.#isRenamed = !parts.includes("member");
  }

  /** The directories that stay in place, outer ones first. */
  get directories(): string[] {
    return this.parts.map((part) => this.pathOf(part)).reverse();
  }

  /** Lists the existing directories of a version, starting with the one that corresponds to `member`. */
  async list(label: string): Promise<string[]> {
    const paths = [`${this.#member}.${label}`, ...this.directories.map((path) => join(path, label))];
    const found = await Promise.all(paths.map((path) => this.#disk.exists(path)));
    return paths.filter((_, index) => found[index]);
  }

  /** Creates an empty version. */
  async create(label: string): Promise<void> {
    for (const path of this.directories) {
      await this.#disk.makeDirectory(join(path, label));
      await makeNamesDurable(this.#disk, join(path, label));
    }
  }

  /** Removes a version, and the directories that were created to keep old data but have stayed empty. */
  async remove(label: string): Promise<void> {
    const paths = this.#isRenamed ? await this.list(label) : this.directories.map((path) => join(path, label));
    for (const path of paths) await (this.#disk.removeTree?.(path) ?? removeTree(this.#disk, path));
    for (const directory of this.directories) {
      const names = (await this.#disk.exists(directory)) ? await this.#readNames(directory) : [];
      for (const path of names.filter((name) => keptName.test(name)).map((name) => join(directory, name))) {
        if ((await this.#readNames(path).catch(() => undefined))?.length === 0) await this.#disk.remove(path);
      }
    }
  }

  /** Moves the data in use aside, into the version `label`. It is safe to repeat this after a crash. */
  async moveOut(label: string): Promise<void> {
    await this.#renameMember(this.#member, `${this.#member}.${label}`);
    for (const part of this.parts) {
      const from = this.pathOf(part);
      await this.#moveEntries(await this.#listInUse(part), { from, to: join(from, label) });
    }
  }

  /** Moves the version `label` into place as the data in use. It is safe to repeat this after a crash. */
  async moveIn(label: string): Promise<void> {
    for (const to of this.directories) {
      const from = join(to, label);
      await this.#moveEntries(await this.#readNames(from), { from, to });
    }
    await this.#renameMember(`${this.#member}.${label}`, this.#member);
  }

  async #renameMember(from: string, to: string): Promise<void> {
    if (!this.#isRenamed) return;
    if (await this.#disk.exists(from)) await this.#disk.rename(from, to);
    await this.#disk.syncDirectory(this.#dataDir);
  }

  async #moveEntries(names: readonly string[], { from, to }: Readonly<Record<"from" | "to", string>>): Promise<void> {
    for (const name of names) await this.#disk.rename(join(from, name), join(to, name));
    for (const directory of [to, from]) await this.#disk.syncDirectory(directory);
  }

  async #readNames(directory: string): Promise<string[]> {
    return (await this.#disk.readDirectory(directory)).map(({ name }) => name);
  }

  async #listInUse(part: MemberPart): Promise<string[]> {
    const directory = this.pathOf(part);
    const names = await this.#readNames(directory);
    if (part === "wal" || part === "wal-dir") return names.filter((name) => walFile.test(name));
    const used: string[] = [];
    for (const name of names.filter((one) => !isReservedName(one))) {
      const path = join(directory, name);
      const stays = this.directories.some((other) => isWithin(other, path)) || (await this.#disk.isPinned?.(path));
      if (!stays) used.push(name);
    }
    return used;
  }

  pathOf(part: MemberPart): string {
    if (part === "wal-dir") return this.#walDir;
    return part === "member" ? this.#member : join(this.#member, part);
  }
}

export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}
