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

type Failure = readonly [file: string, test: string, output: string];

function explain(reason: string, changelog: string, failures: readonly Failure[]): Difference[] {
  return failures.map(([file, test, output]) => ({ file, test, output, reason, changelog }));
}

export const differences: readonly Difference[] = [
  ...explain("It lists the copies, which now include a claim.", "`writer.*`", [
    [
      "test/admin/backup/copies.test.ts",
      "a backup is copied to a bucket, and fetched on a machine without backups",
      "writer..",
    ],
    ["test/admin/backup/copies.test.ts", "a command can store the copies", "writer.."],
    [
      "test/admin/backup/encryption.test.ts",
      "nothing leaves the machine in the clear, age opens it all, and a restore needs the key",
      "writer..",
    ],
  ]),
  ...explain("It copies to a place with other backups.", "`ACCEPT-PREFIX`", [
    [
      "test/admin/backup/copies.test.ts",
      "a backup that cannot be copied is kept, and the command fails",
      "may be of another cluster",
    ],
    [
      "test/admin/backup/copies.test.ts",
      "the backup of an empty cluster on a new machine does not become the latest copy",
      "may be of another cluster",
    ],
  ]),
  ...explain("It counts the files, and the new backup has a marker of its history.", "With several histories", [
    ["test/admin/backup/backup.test.ts", "a cluster that is older than its backups does not remove them", "-r5000.db"],
  ]),
  ...explain("A backup after a gap is an interim one.", "So could the backups after gaps in the recording of changes", [
    [
      "test/admin/backup/follow.test.ts",
      "changes of users are backed up, without displacing a backup or a recorded revision",
      "'4i'",
    ],
  ]),
  ...explain("The plan counts each kind of change, and shows deletions first.", "its plan could hide that", [
    [
      "test/admin/backup/undo.test.ts",
      "a deleted key is restored, and the undo can be undone",
      "Keys: 0 to delete; 0 to change; 1 to add",
    ],
    [
      "test/admin/backup/undo.test.ts",
      "a whole prefix is reverted: deleted, changed and added keys",
      "Keys: 1 to delete; 1 to change; 1 to add",
    ],
    [
      "test/admin/backup/undo.test.ts",
      "JSON tells whether keys change, in a dry run, a real run and a repeat",
      "additions: 1",
    ],
  ]),
  ...explain("The file omits a password that the user has.", "add `keepPassword: true`", [
    [
      "test/bin/etcdctl/auth-apply.test.ts",
      "auth apply leaves an administrator who can log in > the caller may change its password, and resign if root has one",
      "a password that the file does not list",
    ],
    [
      "test/bin/etcdctl/auth-apply.test.ts",
      "auth apply leaves an administrator who can log in > root's password may have been set separately",
      "a password that the file does not list",
    ],
    [
      "test/bin/etcdctl/auth-apply.test.ts",
      "auth apply leaves an administrator who can log in > the temporary administrator does not stay, even after an interruption",
      "a password that the file does not list",
    ],
  ]),
  ...explain("The backup has authentication disabled.", "add `--disable-auth`", [
    [
      "test/bin/etcdutl/running-cluster.test.ts",
      "a running cluster with TLS and users is queried for the revisions that would be lost",
      "add --disable-auth",
    ],
    [
      "test/admin/backup/restore.test.ts",
      "the plan warns if authentication is turned off or former users come back, also without a cluster",
      "is turned OFF",
    ],
  ]),
  ...explain("The console's session is not a cookie.", "which was a cookie", [
    ["test/console/backend/secure.test.ts", "the page and the cluster have certificates of their own", "/; Secure$/"],
    [
      "test/console/backend/visitors.test.ts",
      "with a user, the page is only for those who have the link",
      "200 !== 401",
    ],
    [
      "test/console/backend/visitors.test.ts",
      "live changes continue when the token of the command has expired",
      "reading 'canceled'",
    ],
    ["test/console/backend/visitors.test.ts", "the password may be the operator's, and typed", "405 !== 303"],
  ]),
  ...explain("The scripts raise the revision.", "do not add `--bump-revision` any more", [
    [
      "test/bin/etcdutl/commands.test.ts",
      "the restore of a cluster prints a command for every member, with a new token",
      "--bump-revision 1000000000",
    ],
  ]),
  ...explain("The interrupted import is one of release 1.0.", "complete any interrupted command or import there", [
    [
      "test/bin/etcdutl/upstream-data.test.ts",
      "after a crash between two renames, the import resumes",
      "an import by release 1.0 was interrupted",
    ],
  ]),
  ...explain("It uses the root certificate that init left.", "`init` no longer writes that certificate", [
    [
      "test/admin/cluster/secure.full.test.ts",
      "one member grows to three, and the files for the others have their certificates",
      "ca/clients/root/ca.crt",
    ],
    ["test/admin/cluster/secure.full.test.ts", "all members restart, one at a time", "ca/clients/root/ca.crt"],
    ["test/admin/cluster/secure.full.test.ts", "a dead member is replaced", "ca/clients/root/ca.crt"],
    [
      "test/admin/cluster/secure.full.test.ts",
      "members move to other addresses while the cluster runs",
      "ca/clients/root/ca.crt",
    ],
    [
      "test/admin/cluster/secure.full.test.ts",
      "they come back at their former addresses after all were down",
      "ca/clients/root/ca.crt",
    ],
    [
      "test/admin/cluster/secure.full.test.ts",
      "the quorum is lost, and a survivor that was restarted since continues the cluster",
      "ca/clients/root/ca.crt",
    ],
    [
      "test/admin/backup/rebuild.test.ts",
      "three new machines, the bucket and the key are enough",
      "ca/clients/root/ca.crt",
    ],
  ]),
  ...explain("The member repairs itself.", "without peer certificates now repair themselves too", [
    [
      "test/server/repair/no-repair.full.test.ts",
      "with users and without peer certificates, a damaged member does not give up its data",
      '"state":"intact"',
    ],
  ]),
  ...explain("It moves a local member to the network without TLS.", "add `--tls=false`", [
    [
      "test/admin/cluster/move-offline.test.ts",
      "members swap addresses while all are down, interrupted after every change",
      "listens on localhost without TLS",
    ],
  ]),
  ...explain("An interrupted restart begins again.", "expect it to begin again", [
    [
      "test/admin/cluster/restart.test.ts",
      "members restart one by one under load, also after an interruption at each step",
      "/resuming the restart",
    ],
    [
      "test/admin/cluster/restart.test.ts",
      "different data stops a restart and its repetition, also if the current revision is compacted",
      "/compare the members' data/",
    ],
  ]),
  ...explain("A request from another origin is rejected.", "list that origin in `ETCD_CORS`", [
    [
      "test/proxy/reverse/host-user.test.ts",
      "a certificate's user works through a proxy and over JSON > local JSON clients are the host user, and web pages and other proxies are not",
      "which --cors does not allow",
    ],
    [
      "test/proxy/reverse/host-user.test.ts",
      "a certificate's user works through a proxy and over JSON > with the setting, JSON clients are the user in their CN, and web pages are not",
      "which --cors does not allow",
    ],
    ["test/proxy/reverse/settings.test.ts", "--cors and --host-whitelist apply to the proxy's own URL", "403"],
  ]),
  ...explain("The watch ends with its permission.", "end before the next event", [
    [
      "test/proxy/shared-watches.test.ts",
      "reverse proxy: a member checks each of several identical watchers, and one that it rejects keeps its position",
      "1 !== 3",
    ],
    [
      "test/proxy/shared-watches.test.ts",
      "grpc proxy: a member checks each of several identical watchers, and one that it rejects keeps its position",
      "1 !== 3",
    ],
  ]),
  ...explain("It gets the backend from the peer port with root's token.", "It now sends it only to members", [
    [
      "test/server/auth/peer-port.test.ts",
      "with authentication enabled, the store is sent only to an administrator",
      "403",
    ],
  ]),
  ...explain(
    "It revokes while the only member is stopped.",
    "exit with 1 until the running members have the revocation",
    [
      [
        "test/lifecycle/renewal.test.ts",
        "a proxy whose clock is ahead renews once, and is revoked by a CA that does not know that certificate",
        "the revocation is not in effect yet",
      ],
    ],
  ),
  ...explain("It reads the join file again after the member has joined.", "The command now deletes its own copy", [
    [
      "test/lifecycle/automation.test.ts",
      "commands converge, and report whether they have changed anything > a member is added without a waiting command, and gets the settings of the cluster",
      "m4.join: ENOENT",
    ],
  ]),
  ...explain("A member named root is refused with another message.", "`init` no longer writes that certificate", [
    ["test/lifecycle/refusals.test.ts", "a command that refuses has changed no file > init", "root is the name of"],
  ]),
  ...explain("It runs the script by its former name.", "the script `/usr/lib/etcd/import-official-data`", [
    [
      "test/appliance/sections",
      "from-debian > once, also under the script's earlier name",
      "import-official-data: No such file",
    ],
  ]),
  ...explain("The rebuild itself has revoked the lost machine.", "and a rebuild could succeed without a", [
    ["test/appliance/sections", "rebuild > the lost machine is revoked", "No machine is lost"],
  ]),
];
