import type { Plugin } from "esbuild";

export interface Commit {
  readonly hash: string;
  /** Seconds since 1970. */
  readonly epoch: number;
  /** Modified and untracked paths; undefined for a source archive, where they cannot be detected. */
  readonly changes: readonly string[] | undefined;
}

/** From Git, or from the file that `git archive` fills in. Undefined if neither has it. */
export function findCommit(root: string): Commit | undefined;

/** As the programs print it: `0123456789ab`, `0123456789ab-modified` or `unknown`. */
export function formatCommit(commit: Commit | undefined): string;

/** Replaces src/platform/base/commit.ts. */
export function commitInside(label: string): Plugin;
