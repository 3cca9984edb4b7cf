// The tests of the previous release that fail with this tree's programs because of an intended change. Empty the list
// when `previousReleaseCommit` changes.

export interface Difference {
  /** The test file in the previous release, or the directory of its package tests. */
  readonly file: string;
  /** The test's name. That of a subtest is `test > subtest`, and that of a package test `section > check`. */
  readonly test: string;
  /** Part of the output of its failure, so that the entry does not cover another one. */
  readonly output: string;
  readonly reason: string;
  /** Part of the line in CHANGELOG.md that tells users. */
  readonly changelog: string;
}

export const differences: readonly Difference[] = [
  {
    file: "test/admin/backup/backup.test.ts",
    test: "a cluster that is older than its backups does not remove them",
    output: "-r5000.db",
    reason: "It counts the files, and the new backup has a marker of its history.",
    changelog: "With several histories",
  },
];
