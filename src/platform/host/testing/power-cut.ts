// What would remain of a directory after a power cut, strictly by POSIX: of a file the bytes at its last sync, of a
// directory the names. Files removed since may be gone all the same; renamed ones have their old or their new name.
//
// It intercepts node:fs/promises, which the tools and the Disk port use to rename, move and sync.
import { lstatSync, mkdirSync, promises, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";

/** Texts of files by their path in the directory; an empty directory ends in a slash. */
export type Left = Readonly<Record<string, string>>;

interface Entry {
  /**
   * Identifies a file or directory independently of its name. Inode numbers are reused, so the time of creation is part
   * of it.
   */
  readonly id: string;
  readonly isDirectory: boolean;
}
type Content = string | ReadonlyMap<string, Entry>;

const changes = ["rename", "rm", "rmdir", "unlink", "mkdir", "link", "copyFile"] as const;

export class PowerCut {
  readonly #directory: string;
  readonly #durable = new Map<string, Content>();
  #onStep: () => void = () => undefined;
  #beforeSync: (path: string) => void = () => undefined;

  private constructor(directory: string) {
    this.#directory = directory;
    this.#keepAll(directory);
  }

  /** Works until the test ends. Existing content of the directory counts as durable. */
  static async watch(t: TestContext, directory: string): Promise<PowerCut> {
    const power = new PowerCut(directory);
    const handle = await promises.open(directory, "r");
    const handles = Object.getPrototypeOf(handle) as typeof handle;
    await handle.close();
    for (const name of ["sync", "datasync"] as const) {
      const original = handles[name];
      t.mock.method(handles, name, async function patched(this: typeof handle) {
        const path = await promises.readlink(`/proc/self/fd/${this.fd}`);
        power.#beforeSync(path);
        await original.call(this);
        if (path === directory || path.startsWith(`${directory}/`)) power.#keep(path);
        power.#onStep();
      });
    }
    for (const name of changes) {
      const original = promises[name] as (...args: unknown[]) => Promise<unknown>;
      t.mock.method(promises, name, async (...args: unknown[]) => {
        const result = await original(...args);
        power.#onStep();
        return result;
      });
    }
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    return power;
  }

  /** Calls `check` with what would remain after every change of a name and every sync. */
  atEveryStep(check: (left: Left) => void): void {
    this.#onStep = () => {
      // The test's end removes the directory.
      if (pathExists(this.#directory)) check(this.left());
    };
  }

  /** An error thrown by `hook` makes the sync fail. */
  onBeforeSync(hook: (path: string) => void): void {
    this.#beforeSync = hook;
  }

  left(): Left {
    const left: Record<string, string> = {};
    const places = placesIn(this.#directory);
    const settled = this.#settled(places);
    const visit = (entry: Entry, path: string): void => {
      const content = this.#durable.get(entry.id);
      if (!entry.isDirectory) {
        left[path] = typeof content === "string" ? content : "";
        return;
      }
      const place = places.get(entry.id);
      const names = typeof content === "object" ? [...content] : [];
      const kept = names.filter(([name, { id }]) => {
        const isNamed = place !== undefined && pathExists(join(place, name));
        return isNamed || (places.has(id) && !settled.has(id));
      });
      if (kept.length === 0 && path !== "") left[`${path}/`] = "";
      for (const [name, inside] of kept) visit(inside, join(path, name));
    };
    visit(entryAt(this.#directory), "");
    return left;
  }

  /** Entries with a durable name at their current place: none of their earlier names remains. */
  #settled(places: ReadonlyMap<string, string>): ReadonlySet<string> {
    const settled = new Set<string>();
    for (const [directory, place] of places) {
      const content = this.#durable.get(directory);
      if (typeof content !== "object") continue;
      for (const [name, { id }] of content) {
        const path = join(place, name);
        if (pathExists(path) && entryAt(path).id === id) settled.add(id);
      }
    }
    return settled;
  }

  #keep(path: string): void {
    const { id, isDirectory } = entryAt(path);
    const content = isDirectory
      ? new Map(readdirSync(path).map((name) => [name, entryAt(join(path, name))]))
      : lstatSync(path).isSymbolicLink()
        ? ""
        : readFileSync(path, "latin1");
    this.#durable.set(id, content);
  }

  #keepAll(path: string): void {
    this.#keep(path);
    if (!entryAt(path).isDirectory) return;
    for (const name of readdirSync(path)) this.#keepAll(join(path, name));
  }
}

/** Creates a directory with what remains, for the restarted machine. */
export function writeLeft(left: Left, directory: string): void {
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(left)) {
    const path = join(directory, name);
    mkdirSync(name.endsWith("/") ? path : dirname(path), { recursive: true });
    if (!name.endsWith("/")) writeFileSync(path, text, "latin1");
  }
}

function entryAt(path: string): Entry {
  const found = lstatSync(path, { bigint: true });
  return { id: `${found.ino}-${found.birthtimeNs}`, isDirectory: found.isDirectory() };
}

function pathExists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** Everything in the directory with its current path. */
function placesIn(directory: string): ReadonlyMap<string, string> {
  const places = new Map([[entryAt(directory).id, directory]]);
  for (const { parentPath, name } of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const path = join(parentPath, name);
    if (pathExists(path)) places.set(entryAt(path).id, path);
  }
  return places;
}
