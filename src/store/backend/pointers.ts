// IN-USE and PREPARED name a database in the store's directory. They contain its number and a line feed.
import { type Disk, MarkerFile, type MarkerFormat, markerNames } from "../../platform/base/index.ts";
import { BackendError } from "./backend-error.ts";
import { isContent } from "./database-files.ts";

export const numberPattern = /^[1-9]\d{0,14}$/;

const pointerFormat: MarkerFormat<number> = {
  parse: (text) => (text.endsWith("\n") && numberPattern.test(text.slice(0, -1)) ? Number(text) : undefined),
  format: (number) => `${number}\n`,
};

export class DatabasePointers {
  readonly inUse: MarkerFile<number>;
  readonly prepared: MarkerFile<number>;
  readonly #disk: Disk;
  readonly #dir: string;

  constructor(disk: Disk, dir: string) {
    this.inUse = new MarkerFile(disk, `${dir}/${markerNames.inUse}`, pointerFormat);
    this.prepared = new MarkerFile(disk, `${dir}/${markerNames.prepared}`, pointerFormat);
    this.#disk = disk;
    this.#dir = dir;
  }

  /** The path of the database in use. @throws {BackendError} "corrupt" */
  async findInUse(): Promise<string> {
    const number = await this.inUse.read();
    const path = await this.#resolve(number);
    if (path !== undefined) return path;
    const hasOriginal = (await this.#disk.readDirectory(this.#dir)).some(({ name }) => isContent(name));
    const numbered = await this.listNumbered();
    // The original database is removed only once IN-USE is durable. Without either, the pointer has been lost.
    if (number === undefined && (hasOriginal || numbered.length === 0)) return this.#dir;
    // A damaged pointer can only have named the one database that there is.
    if (number !== undefined && !hasOriginal && numbered.length === 1) return numbered[0]!;
    const found = typeof number === "number" ? `found ${number}` : `but it is ${number ?? "missing"}`;
    throw new BackendError(
      "corrupt",
      `Cannot use ${this.inUse.path}: expected the number of a database beside it, ${found}`,
    );
  }

  /** The path of the prepared database. A damaged pointer counts as absent. */
  async findPrepared(): Promise<string | undefined> {
    const number = await this.prepared.read();
    return number === undefined || number === (await this.inUse.read()) ? undefined : this.#resolve(number);
  }

  /** Rewrites a damaged IN-USE, and removes a damaged PREPARED. Either could come to name a later database. */
  async repair(pathInUse: string): Promise<void> {
    const number = Number(pathInUse.slice(this.#dir.length + 1));
    if (pathInUse !== this.#dir && (await this.inUse.read()) !== number) await this.inUse.write(number);
    if ((await this.findPrepared()) === undefined) await this.prepared.remove();
  }

  /** The paths of the numbered databases, oldest first. */
  async listNumbered(): Promise<string[]> {
    return (await this.#disk.readDirectory(this.#dir))
      .filter(({ name, isDirectory }) => isDirectory && numberPattern.test(name))
      .sort((a, b) => Number(a.name) - Number(b.name))
      .map(({ name }) => `${this.#dir}/${name}`);
  }

  async #resolve(number: number | "damaged" | undefined): Promise<string | undefined> {
    const path = `${this.#dir}/${number}`;
    return typeof number === "number" && (await this.#disk.exists(path)) ? path : undefined;
  }
}
