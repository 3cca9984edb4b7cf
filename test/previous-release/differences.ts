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
    [
      "test/console/backend/machine.test.ts",
      "backups and writers are shown, and a browser opens, while no member responds",
      "api/host: 401",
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
  ...explain(
    "The console has other buttons.",
    "refreshes every section, marks what is out of date, and offers only actions",
    [
      [
        "test/console/page/access.full.test.ts",
        "a reader logs in, sees only permitted keys, and cannot write",
        "name: 'Edit'",
      ],
      ["test/console/page/access.full.test.ts", "the displayed commands have the described effect", "name: 'Refresh'"],
      [
        "test/console/page/keys.full.test.ts",
        "a concurrent change is not silently overwritten",
        "name: 'Keep my edits'",
      ],
      [
        "test/console/page/keys.full.test.ts",
        "the history shows each version's diff, includes versions before a deletion, and restores one",
        "name: 'Find versions before deletion'",
      ],
    ],
  ),
  ...explain(
    "The page's own API names the serving member in the list of members, which it refreshes.",
    "refreshes every section",
    [["test/console/backend/member.test.ts", "a member serves its own data", "member.test.ts:54"]],
  ),
  ...explain("The recovery raises the revision.", "A recovery or an accepted loss raises the revision", [
    [
      "test/admin/cluster/recover.test.ts",
      "the most up-to-date survivor continues with all data, and the other one rejoins",
      '"Revision" : 1000000000',
    ],
  ]),
  ...explain("Doctor has a further note.", "Doctor reports missing compaction", [
    [
      "test/bin/etcdctl/doctor.test.ts",
      "the doctor finds a healthy cluster, and reports on its backups",
      "the history has never been compacted",
    ],
    [
      "test/bin/etcdctl/doctor.test.ts",
      "the doctor finds missing members and a lost quorum",
      "the history has never been compacted",
    ],
  ]),
  ...explain("Its stand-in for SSH cannot run the check of the other machines.", "allow `etcd --check-config` too", [
    [
      "test/lifecycle/enable-tls.test.ts",
      "the cluster ends as init --tls would have made it, and plain clients work until the last step",
      "): exit status 1",
    ],
    [
      "test/lifecycle/automation.test.ts",
      "commands converge, and report whether they have changed anything > a rolling restart reaches the other machines through --ssh-command",
      "on: not found",
    ],
  ]),
  ...explain("It expects no recommended settings without the flag.", "`--recommended` is the default", [
    [
      "test/lifecycle/automation.test.ts",
      "commands converge, and report whether they have changed anything > a new cluster is written once",
      "/history grows/",
    ],
    [
      "test/lifecycle/automation.test.ts",
      "commands converge, and report whether they have changed anything > a join file brings the recommended settings, and those of the host win",
      "--yes --recommended",
    ],
  ]),
  ...explain("The test before it fails, and leaves its proxy.", "`--recommended` is the default", [
    [
      "test/lifecycle/automation.test.ts",
      "commands converge, and report whether they have changed anything > members are removed and revoked, unless that is unsafe",
      "'p2'",
    ],
  ]),
  ...explain("It looks for the marker files of format 3.", "converts a member's marker files", [
    [
      "test/server/cluster/quota-alarm.test.ts",
      "a single member with authentication ends its alarm after a restart with a larger quota",
      "existsSync(marker)",
    ],
    [
      "test/store/durability/damaged-store.test.ts",
      "a store without a valid manifest is rebuilt from a complete WAL",
      "STATE.copy",
    ],
  ]),
  ...explain("A member without the setting now has it.", "`ETCD_AUTO_DISARM_QUOTA_ALARM` is `true`", [
    [
      "test/server/cluster/quota-alarm.test.ts",
      "the alarm stays beside a member without the setting, which records nothing",
      "no report from m2",
    ],
  ]),
  ...explain("The labels have another order.", "The labels in `/metrics` are sorted by name", [
    [
      "test/conformance/appliance-version.test.ts",
      "a member reports them in /version, the metrics and its status, also through the proxies",
      '{appliance_commit="test",appliance_version',
    ],
  ]),
  ...explain("The watch gets the events instead of failing.", "Proxies ended healthy watches", [
    [
      "test/overload/proxies.test.ts",
      "a gRPC proxy joins the events of a revision, and fails the watch if they exceed its memory",
      "/exceed the memory of this proxy/",
    ],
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
