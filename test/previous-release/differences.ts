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
  {
    file: "test/proxy/reverse/flow.test.ts",
    test: "cancellations propagate to the member",
    output: "the member has them",
    reason: "It expects three watches at the member for four at the proxy, of which two are equal.",
    changelog: "The reverse proxy no longer shares watches",
  },
  {
    file: "test/proxy/shared-watches.test.ts",
    test: "reverse proxy: a member checks each watcher of a shared watch, and one that it rejects keeps its position",
    output: "each identity has one watch",
    reason: "It expects one watch at the member for each user's equal watches.",
    changelog: "The reverse proxy no longer shares watches",
  },
  {
    file: "test/appliance/sections",
    test: "rpm > it replaces Fedora's and RHEL's package, whatever its version",
    output: "etcd 99",
    reason: "It expects epoch 1, over which some vendors' packages took precedence.",
    changelog: "The epoch is 99 instead of 1",
  },
  ...[
    "from-debian > its data are imported",
    "from-debian > it says that it cannot import",
    "from-fedora > its data are imported",
  ].map((test) => ({
    file: "test/appliance/sections",
    test,
    output: "upstream etcd stays in use",
    reason: "It expects the installation to import the data of a stopped upstream member.",
    changelog: "The package no longer imports a stopped member by itself",
  })),
];
