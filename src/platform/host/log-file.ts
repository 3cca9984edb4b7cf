import { closeSync, existsSync, fstatSync, mkdirSync, openSync, readdirSync, renameSync } from "node:fs";
import { readdir, readFile, rm, stat } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { errorMessage, type LogRotation } from "../base/index.ts";
import { DescriptorSink, type OutputOptions } from "./log-sink.ts";
import { replaceFile } from "./staged-file.ts";

const dayMs = 86_400_000;
/** Names of open descriptors, such as /dev/fd/2. */
const descriptorName = /^\/(dev\/fd|proc)\//;

/**
 * `etcd.log` becomes `etcd-2006-01-02T15-04-05.000.log`, the usual name for rotated files. The name sorts after all
 * earlier ones whatever the clock says, because `maxbackups` removes files in that order.
 */
function backupPath(path: string, rotation: LogRotation): string {
  const nowMs = Date.now();
  const offsetMs = rotation.localtime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0;
  const lastMs = selectBackups(path, readdirSync(dirname(path)))[0]?.atMs ?? 0;
  const stamp = new Date(Math.max(nowMs - offsetMs, lastMs + 1)).toISOString().slice(0, -1).replaceAll(":", "-");
  const extension = extname(path);
  return join(dirname(path), `${basename(path, extension)}-${stamp}${extension}`);
}

/** Rotated files of this log in its directory, newest first, with the time in their name. */
function selectBackups(path: string, names: readonly string[]): { path: string; atMs: number }[] {
  const extension = extname(path);
  const prefix = `${basename(path, extension)}-`;
  const found: { path: string; atMs: number }[] = [];
  for (const name of names) {
    if (!name.startsWith(prefix)) continue;
    const stamp = /^(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d\.\d{3})(.*)/.exec(name.slice(prefix.length));
    if (stamp === null || ![extension, `${extension}.gz`].includes(stamp[5]!)) continue;
    const atMs = Date.parse(`${stamp[1]}T${stamp[2]}:${stamp[3]}:${stamp[4]}Z`);
    if (!Number.isNaN(atMs)) found.push({ path: join(dirname(path), name), atMs });
  }
  return found.sort((a, b) => b.atMs - a.atMs);
}

async function tidyBackups(path: string, rotation: LogRotation): Promise<void> {
  const backups = selectBackups(path, await readdir(dirname(path)));
  const nowMs = Date.now();
  for (const [age, backup] of backups.entries()) {
    // A name is in the future if the clock was ahead at this rotation or an earlier one.
    const rotatedMs = backup.atMs > nowMs ? (await stat(backup.path)).mtimeMs : backup.atMs;
    const tooMany = rotation.maxbackups > 0 && age >= rotation.maxbackups;
    const tooOld = rotation.maxage > 0 && nowMs - rotatedMs > rotation.maxage * dayMs;
    if (tooMany || tooOld) {
      await rm(backup.path, { force: true });
    } else if (rotation.compress && !backup.path.endsWith(".gz")) {
      const packed = await promisify(gzip)(await readFile(backup.path));
      await replaceFile(`${backup.path}.gz`, packed, { mode: 0o640 });
      await rm(backup.path, { force: true });
    }
  }
}

/** A log file, appended to (mode 0640 when new), and rotated to dated files if requested. */
export class FileSink extends DescriptorSink {
  readonly #rotation: LogRotation | undefined;
  #bytes: number;
  /** Old files are removed in the background, one job at a time. */
  #tidying: Promise<void> = Promise.resolve();

  /** @throws {Error} If the file cannot be opened; the message names the setting and the path. */
  constructor(path: string, rotation: LogRotation | undefined, { droppedLine, setting }: OutputOptions) {
    let fd: number;
    try {
      // Upstream, too, creates the directory only with rotation.
      if (rotation !== undefined) mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
      fd = openSync(path, "a", 0o640);
    } catch (error) {
      throw new Error(`Cannot open log file ${path} (${setting}): ${errorMessage(error)}; expected a writable path`);
    }
    super(path, fd, { droppedLine });
    const stats = fstatSync(fd);
    // Only regular files are rotated, because a device such as /dev/null must not be renamed.
    this.#rotation = stats.isFile() && !descriptorName.test(path) ? rotation : undefined;
    this.#bytes = stats.size;
    if (this.#rotation !== undefined) this.#tidy(this.#rotation);
  }

  override async close(): Promise<void> {
    await super.close();
    await this.#tidying;
    closeSync(this.fd);
  }

  protected override beforeWrite(nextBytes: number): void {
    const rotation = this.#rotation;
    if (rotation !== undefined && this.#bytes > 0) {
      if (this.#bytes + nextBytes > rotation.maxsize * 1_048_576) this.#rotate(rotation);
    }
    this.#bytes += nextBytes;
  }

  #rotate(rotation: LogRotation): void {
    try {
      // The file is missing if an earlier rotation failed halfway, or if somebody has removed it.
      if (existsSync(this.name)) renameSync(this.name, backupPath(this.name, rotation));
      const next = openSync(this.name, "a", 0o640);
      closeSync(this.fd);
      this.fd = next;
      this.#bytes = 0;
    } catch {
      // The directory became read-only or full: keep appending to the current file, and try again at the next write.
      return;
    }
    this.#tidy(rotation);
  }

  #tidy(rotation: LogRotation): void {
    this.#tidying = this.#tidying.then(() => tidyBackups(this.name, rotation)).catch(() => undefined);
  }
}
