// The renames that exchange the data in use for another version of it, without crossing a disk. A version has a label:
//
//   member.<label>         if `member` is an ordinary directory that can be renamed as a whole
//   <directory>/<label>    otherwise, in `member` and each pinned directory in it; and always in `--wal-dir`
import { cp, readdir, rename, rm, rmdir } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { makeDurableDirectory, pathExists, syncDirectory, syncTree } from "../../../platform/host/index.ts";
import { isPinned, isReservedName, keptName, listPinned } from "./disks.ts";
import { memberPaths } from "./paths.ts";

export interface MemberLocation {
  readonly dataDir: string;
  /** `--wal-dir`; empty if the WAL is in the data directory. */
  readonly walDir: string;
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
 * them. A move can take several renames, so replace-member.ts keeps a journal to complete it after a crash.
 */
export class MemberLayout {
  /** The parts whose directories stay in place, so that only their entries are moved. */
  readonly parts: readonly MemberPart[];
  readonly #dataDir: string;
  readonly #member: string;
  readonly #walDir: string;
  readonly #isRenamed: boolean;

  constructor(location: MemberLocation, parts: readonly MemberPart[]) {
    this.parts = memberParts.filter((part) => parts.includes(part));
    this.#dataDir = location.dataDir;
    this.#member = resolve(location.dataDir, "member");
    this.#walDir = separateWalDir(location);
    this.#isRenamed = !parts.includes("member");
  }

  static async find(location: MemberLocation): Promise<MemberLayout> {
    const parts = (await listPinned(location.dataDir)).map((path) => basename(path) as MemberPart);
    const walDir = separateWalDir(location);
    if (parts.length > 0 || isWithin(walDir, resolve(location.dataDir, "member"))) parts.push("member");
    return new MemberLayout(location, walDir === "" ? parts : [...parts, "wal-dir"]);
  }

  /** The directories that stay in place, outer ones first. */
  get directories(): string[] {
    return this.parts.map((part) => this.#pathOf(part)).reverse();
  }

  /** Lists the existing directories of a version, starting with the one that corresponds to `member`. */
  async list(label: string): Promise<string[]> {
    const paths = [`${this.#member}.${label}`, ...this.directories.map((path) => join(path, label))];
    const found = await Promise.all(paths.map(pathExists));
    return paths.filter((_, index) => found[index]);
  }

  /** Creates an empty version. */
  async create(label: string): Promise<void> {
    for (const path of this.directories) await makeDurableDirectory(join(path, label), { mode: 0o700 });
  }

  /** Durably fills an empty version from an ordinary `member` directory, which is consumed. */
  async fill(label: string, source: string): Promise<void> {
    for (const part of this.parts) {
      const from = part === "member" ? source : join(source, part === "wal-dir" ? "wal" : part);
      if (!(await pathExists(from))) continue;
      const to = join(this.#pathOf(part), label);
      for (const name of await readdir(from)) await moveOrCopy(join(from, name), join(to, name));
      await rm(from, { recursive: true });
    }
    if (this.#isRenamed) await rename(source, `${this.#member}.${label}`);
    for (const path of await this.list(label)) await syncTree(path);
    await syncDirectory(this.#dataDir);
  }

  /** Moves the data in use aside, into the version `label`. It is safe to repeat this after a crash. */
  async moveOut(label: string): Promise<void> {
    await this.#renameMember(this.#member, `${this.#member}.${label}`);
    for (const part of this.parts) {
      const from = this.#pathOf(part);
      await moveEntries(await this.#listInUse(part), { from, to: join(from, label) });
    }
  }

  /** Moves the version `label` into place as the data in use. It is safe to repeat this after a crash. */
  async moveIn(label: string): Promise<void> {
    for (const to of this.directories) {
      const from = join(to, label);
      await moveEntries(await readdir(from), { from, to });
    }
    await this.#renameMember(`${this.#member}.${label}`, this.#member);
  }

  /** Removes the directories that were created to keep old data but have stayed empty. */
  async prune(): Promise<void> {
    for (const directory of this.directories) {
      const names = (await pathExists(directory)) ? await readdir(directory) : [];
      for (const path of names.filter((name) => keptName.test(name)).map((name) => join(directory, name))) {
        if ((await readdir(path).catch(() => undefined))?.length === 0) await rmdir(path);
      }
    }
  }

  async #renameMember(from: string, to: string): Promise<void> {
    if (!this.#isRenamed) return;
    if (await pathExists(from)) await rename(from, to);
    await syncDirectory(this.#dataDir);
  }

  async #listInUse(part: MemberPart): Promise<string[]> {
    const directory = this.#pathOf(part);
    const names = await readdir(directory);
    if (part === "wal" || part === "wal-dir") return names.filter((name) => walFile.test(name));
    const used: string[] = [];
    for (const name of names.filter((one) => !isReservedName(one))) {
      const path = join(directory, name);
      const stays = this.directories.some((other) => isWithin(other, path)) || (await isPinned(path));
      if (!stays) used.push(name);
    }
    return used;
  }

  #pathOf(part: MemberPart): string {
    if (part === "wal-dir") return this.#walDir;
    return part === "member" ? this.#member : join(this.#member, part);
  }
}

function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}

async function moveEntries(
  names: readonly string[],
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  for (const name of names) await rename(join(from, name), join(to, name));
  await syncDirectory(to);
  await syncDirectory(from);
}

function moveOrCopy(from: string, to: string): Promise<void> {
  return rename(from, to).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EXDEV") throw error;
    return cp(from, to, { recursive: true });
  });
}
