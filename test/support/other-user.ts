// Files of an unprivileged user, for tests of what root does in that user's directories.
import { chmodSync, chownSync, lchownSync, lstatSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { temporaryDirectory } from "./temporary-directory.ts";

/** The user nobody. */
export const otherUid = 65_534;

/** For the option `skip`. The package tests cover the same as root, on every machine. */
export const needsRoot = process.getuid!() === 0 ? false : "only root can act as another user";

export class SharedTree {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  /** A temporary directory of root that everybody may enter. */
  static async make(t: TestContext): Promise<SharedTree> {
    const path = await temporaryDirectory(t);
    chmodSync(path, 0o755);
    return new SharedTree(path);
  }

  directory(name: string, owner: "root" | "other", mode = owner === "root" ? 0o755 : 0o700): string {
    const path = join(this.path, name);
    mkdirSync(path);
    chmodSync(path, mode);
    if (owner === "other") chownSync(path, otherUid, otherUid);
    return path;
  }

  /** A link that the other user has made. */
  link(name: string, target: string): string {
    const path = join(this.path, name);
    symlinkSync(target, path);
    lchownSync(path, otherUid, otherUid);
    return path;
  }
}

/** The owners of a directory and of everything in it. */
export function ownersIn(path: string): number[] {
  const stats = lstatSync(path);
  const inner = stats.isDirectory() ? readdirSync(path) : [];
  return [...new Set([stats.uid, ...inner.flatMap((name) => ownersIn(join(path, name)))])].sort();
}
