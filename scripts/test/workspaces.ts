// Copies of the base, in which checks run with nothing but their declared inputs. Editing the repository meanwhile does
// not affect them.
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { hashDependencies, hashFiles, hashParts, listTree } from "./inputs.ts";

function link(from: string, to: string): void {
  execFileSync("cp", ["--archive", "--link", "--no-target-directory", from, to]);
}

function copyFiles(paths: readonly string[], { from, to }: { readonly from: string; readonly to: string }): void {
  for (const path of paths) cpSync(join(from, path), join(to, path), { verbatimSymlinks: true });
}

export class Workspaces implements Disposable {
  /** Holds the workspaces, and may be used for other temporary files. */
  readonly directory: string;
  /** The whole tree as it was at the start, without Git's directory. All inputs are read from here. */
  readonly tree: string;
  /** The files of `tree` that are not in the base. */
  readonly others: readonly string[];
  /** Keeps Git from finding the repository around a workspace. Earlier releases are built from its history. */
  readonly env: NodeJS.ProcessEnv;
  readonly #base: string;
  readonly #baseHash: string;

  constructor(root: string) {
    // Hard links need the file system of the dependencies, and some tests run programs as another user.
    mkdirSync(join(root, "dist"), { recursive: true });
    this.directory = mkdtempSync(join(root, "dist/workspaces-"));
    chmodSync(this.directory, 0o755);
    this.env = { GIT_CEILING_DIRECTORIES: this.directory, APPLIANCE_HISTORY: root };
    this.#base = join(this.directory, "base");
    this.tree = join(this.directory, "tree");
    const { base, others } = listTree(root);
    this.others = others;
    copyFiles(base, { from: root, to: this.#base });
    link(this.#base, this.tree);
    copyFiles(others, { from: root, to: this.tree });
    link(join(root, "node_modules"), join(this.#base, "node_modules"));
    rmSync(join(this.#base, "node_modules/.cache"), { recursive: true, force: true });
    this.#baseHash = hashParts(hashFiles(this.#base, base), hashDependencies(this.#base));
  }

  /** Of the base, the dependencies and these other files. */
  hash(inputs: readonly string[]): string {
    return hashParts(this.#baseHash, hashFiles(this.tree, inputs));
  }

  /** Returns the path of a workspace that has only the base. */
  open(name: string): string {
    const path = join(this.directory, `workspace-${name}`);
    if (!existsSync(path)) link(this.#base, path);
    return path;
  }

  /** Adds the inputs to a workspace while `work` runs. Only one check may use a workspace at a time. */
  async use<Result>(name: string, inputs: readonly string[], work: (path: string) => Promise<Result>): Promise<Result> {
    const workspace = this.open(name);
    const added = inputs.filter((path) => this.others.includes(path));
    copyFiles(added, { from: this.tree, to: workspace });
    try {
      return await work(workspace);
    } finally {
      for (const path of added) {
        rmSync(join(workspace, path), { force: true });
        // An empty directory could make a test pass that lists it.
        for (let at = dirname(join(workspace, path)); readdirSync(at).length === 0; at = dirname(at)) rmdirSync(at);
      }
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
