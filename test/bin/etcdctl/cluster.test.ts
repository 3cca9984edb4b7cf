// Commands of etcdctl that need a cluster of several members: moving the leader, and enabling a downgrade.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { applianceMinor, waitForClusterVersion } from "../../support/cluster/versions.ts";
import type { ServerKind } from "../../support/server.ts";
import { requireUpstream, requireUpstreamMinor, upstreamMinor } from "../../support/upstream.ts";
import { etcdctlOf } from "./session.ts";
import { asNewer } from "./versions.ts";

function threeOf(kind: ServerKind) {
  return { members: [{ kind }, { kind }, { kind }] };
}

/** A tool's output for the members of a cluster, with names for their addresses and IDs. */
class Talk {
  readonly #cluster: Cluster;
  readonly #tool: ServerKind;
  readonly #lines: string[] = [];

  constructor(cluster: Cluster, tool: ServerKind) {
    this.#cluster = cluster;
    this.#tool = tool;
  }

  get transcript(): string {
    return asNewer(this.#lines.join(""));
  }

  /** `$m1` is a member's ID; `asked` are the members on the command line. */
  async run(command: string, asked: readonly ClusterMember[]): Promise<void> {
    const ids = this.#cluster.members.map(({ name, id }) => [`$${name}`, id.toString(16)] as const);
    const words = ids.reduce((line, [name, hex]) => line.replace(name, hex), command).split(" ");
    const endpoints = asked.map(({ endpoint }) => endpoint).join(",");
    const env = { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: endpoints };
    const { stdout, stderr, exit } = await etcdctlOf[this.#tool](words, { env });
    const output = this.#masked(stderr === "" ? stdout : `${stdout}-- stderr\n${stderr}`);
    this.#lines.push(`$ etcdctl ${command}\n${output}exit ${exit}\n`);
  }

  #masked(text: string): string {
    const names = this.#cluster.members.flatMap(({ name, endpoint, id }) => [
      [endpoint, `<${name}.client>`],
      [id.toString(16), `<${name}>`],
    ]);
    return (
      names
        .reduce((masked, [own, name]) => masked.replaceAll(own!, name!), text)
        // Upstream etcdctl uses any of the endpoints.
        .replace(/("(?:cluster|member)_id":)\d+/g, "$1<id>")
        .replace(/("raft_term":)\d+/g, "$1<term>")
    );
  }
}

async function handOver(cluster: Cluster, tool: ServerKind): Promise<string> {
  const talk = new Talk(cluster, tool);
  const [first, second, third] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  await cluster.moveLeader(first);
  await talk.run("move-leader $m2", [second, third]);
  await talk.run("move-leader 123", [third, first]);
  await talk.run("move-leader $m2", [third, first]);
  assert.equal(await cluster.leader(), second, "the leader that was named");
  await talk.run("move-leader $m3 -w json", [second]);
  assert.equal(await cluster.leader(), third, "the leader that was named");
  await talk.run("move-leader $m1 -w simple", cluster.members);
  assert.equal(await cluster.leader(), first, "the leader that was named");
  for (const format of ["fields", "table"]) {
    await cluster.moveLeader(first);
    await talk.run(`move-leader $m2 -w ${format}`, cluster.members);
  }
  await talk.run("move-leader $m1 -w nonsense", cluster.members);
  return talk.transcript;
}

test("both etcdctl move the leader of both kinds of clusters", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const tools = ["upstream", "appliance"] as const;
  const output = async (kind: ServerKind) =>
    Cluster.with(threeOf(kind), async (cluster) => {
      const transcripts: string[] = [];
      for (const tool of tools) transcripts.push(await handOver(cluster, tool));
      return transcripts;
    });
  const [byUpstream, byOurs] = await output("upstream");
  assert.match(byUpstream!, /\nLeadership transferred from <m1> to <m2>\nexit 0\n/);
  assert.equal(byOurs, byUpstream, "the appliance's etcdctl on upstream members");
  const appliance = await output("appliance");
  assert.deepEqual(appliance, [byUpstream, byUpstream], "both etcdctl on members of the appliance");
});

interface Downgraded {
  readonly tool: ServerKind;
  /** The `5` of the members' version. */
  readonly minor: number;
}

/** A downgrade to the previous version, and back. */
async function makeRoom(cluster: Cluster, { tool, minor }: Downgraded): Promise<string> {
  const talk = new Talk(cluster, tool);
  const { members } = cluster;
  const older = `3.${minor - 1}`;
  const lowered = () => waitForClusterVersion(cluster, `${older}.0`);
  await waitForClusterVersion(cluster, `3.${minor}.0`);
  for (const version of ["x", "3.1", `3.${minor + 1}`, `3.${minor}`]) {
    await talk.run(`downgrade validate ${version}`, members);
    await talk.run(`downgrade enable ${version}`, members);
  }
  await talk.run("downgrade enable", members);
  await talk.run("downgrade validate", members);
  await talk.run(`downgrade enable ${older} ${older}`, members);
  await talk.run(`downgrade validate ${older} -w table`, members);
  await talk.run(`downgrade validate ${older}`, members);
  await talk.run(`downgrade validate ${older}.0 -w json`, members);
  await talk.run(`downgrade enable ${older}`, members);
  await lowered();
  await talk.run("downgrade cancel", members);
  await waitForClusterVersion(cluster, `3.${minor}.0`);
  await talk.run(`downgrade enable ${older} -w json`, members);
  await lowered();
  await talk.run("downgrade cancel -w json", members);
  return talk.transcript.replaceAll(new RegExp(`3\\.${minor}(\\.0)?`, "g"), "<version>").replaceAll(older, "<older>");
}

const rejections = [
  ["x", "wrong downgrade target version format"],
  ["3.1", "invalid downgrade target version"],
  [`3.${applianceMinor + 1}`, "invalid downgrade target version"],
  ["<version>", "invalid downgrade target version"],
].flatMap(([version, rejection]) =>
  ["validate", "enable"].map(
    (command) => `$ etcdctl downgrade ${command} ${version}\n-- stderr\nError: etcdserver: ${rejection}\nexit 1\n`,
  ),
);
const jsonOf = (version: string) =>
  `{"header":{"cluster_id":<id>,"member_id":<id>,"revision":1,"raft_term":<term>},"version":"${version}"}`;
/** How etcdctl 3.6, the first one with these commands, prints the responses of 3.5. */
const madeRoom = `${rejections.join("")}$ etcdctl downgrade enable
-- stderr
Error: TARGET_VERSION not provided
exit 128
$ etcdctl downgrade validate
-- stderr
Error: TARGET_VERSION not provided
exit 128
$ etcdctl downgrade enable <older> <older>
-- stderr
Error: too many arguments
exit 128
$ etcdctl downgrade validate <older> -w table
-- stderr
Error: table not supported as output format
exit 4
$ etcdctl downgrade validate <older>
Downgrade validate success, cluster version <version>
exit 0
$ etcdctl downgrade validate <older>.0 -w json
${jsonOf("<version>")}
exit 0
$ etcdctl downgrade enable <older>
Downgrade enable success, cluster version <version>
exit 0
$ etcdctl downgrade cancel
Downgrade cancel success, cluster version <older>
exit 0
$ etcdctl downgrade enable <older> -w json
${jsonOf("<version>")}
exit 0
$ etcdctl downgrade cancel -w json
${jsonOf("<older>")}
exit 0
`;

test("the appliance's etcdctl enables and cancels a downgrade", async () => {
  const output = await Cluster.with(threeOf("appliance"), (cluster) =>
    makeRoom(cluster, { tool: "appliance", minor: applianceMinor }),
  );
  assert.equal(output, madeRoom);
});

// Upstream etcd 3.4 has no downgrades, and 3.5 never responds to the request.
test("both etcdctl enable a downgrade of upstream members of 3.6", async (t) => {
  if (!requireUpstreamMinor(t, { min: 6 })) return;
  const minor = upstreamMinor();
  const output = (tool: ServerKind) =>
    Cluster.with(threeOf("upstream"), (cluster) => makeRoom(cluster, { tool, minor }));
  assert.equal(await output("appliance"), await output("upstream"));
});
