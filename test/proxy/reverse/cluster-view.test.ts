// Goal: applications see the proxy in place of the members, while administrators can still manage the members.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { startProxiedServer } from "./support/proxied-server.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

const { Alarm } = services["etcdserverpb.Maintenance"];
const appliance = { kind: "appliance" } as const;
const listUrls = (json: string): string[] =>
  JSON.parse(json).members.flatMap((one: { clientURLs: string[] }) => one.clientURLs);

async function ctl({ url }: ProxyProcess, command: string): Promise<string> {
  const [file, ...first] = ownCommand("etcdctl");
  const { exit, stdout, stderr } = await runCommand(file!, [...first, "--endpoints", url, ...command.split(" ")]);
  // Doctor has findings for any test cluster.
  if (!command.startsWith("doctor")) assert.equal(exit, 0, stderr);
  return stdout;
}

test("a proxy that advertises itself", async (t) => {
  const cluster = await Cluster.start({ members: [appliance, appliance], args: ["--enable-v2"] });
  t.after(() => cluster.dispose());
  const realUrls = cluster.members.map(({ clientUrl }) => clientUrl);
  const endpoint = await freeAddress();
  const url = `http://${endpoint}`;
  const proxy = await ProxyProcess.start({
    endpoint,
    args: ["--proxy-endpoints", realUrls.join(), "--advertise-client-urls", url],
  });
  t.after(() => proxy.dispose());

  await t.test("is in the member lists of gRPC, JSON and v2", async () => {
    const gateway = await fetch(`${url}/v3/cluster/member/list`, { method: "POST", body: "{}" });
    const lists = [
      await ctl(proxy, "member list -w json"),
      await gateway.text(),
      (await proxy.get("/v2/members"))!.body,
    ];
    for (const list of lists) assert.deepEqual(listUrls(list), [url, url]);
    assert.equal((await proxy.get("/v2/machines"))!.body, url);
  });

  await t.test("shows the real members to administrative commands", async () => {
    for (const command of ["endpoint status --cluster", "doctor --cluster -w json"]) {
      const output = await ctl(proxy, command);
      for (const real of realUrls) assert.ok(output.includes(real), output);
    }
  });

  await t.test("keeps applications on one member, and lets a tool reach each", async () => {
    const countMembers = async (command: string) => {
      const outputs = [await ctl(proxy, `${command} -w json`), await ctl(proxy, `${command} -w json`)];
      return new Set(outputs.map((output) => /"member_id":(\d+)/.exec(output)![1])).size;
    };
    await eventually("a tool reaches both members", async () => (await countMembers("endpoint status")) === 2);
    await eventually("applications reach one", async () => (await countMembers("get k")) === 1);
  });

  await t.test("moves the leader, whichever member it prefers", async () => {
    for (let round = 0; round < 2; round++) {
      const [follower] = await cluster.followers();
      const { memberId } = JSON.parse((await follower!.get("/cluster"))!.body);
      await eventually("the proxy knows the leader", () => ctl(proxy, `move-leader ${memberId}`));
      assert.equal(await cluster.leader(), follower);
    }
  });
});

test("by default the member list passes unchanged, and /health shows alarms without failing", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance");
  assert.deepEqual(listUrls(await ctl(proxy, "member list -w json")), [`http://${server.endpoint}`]);
  const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;
  await proxy.client.request(
    Alarm,
    AlarmRequest.create({ action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberId: 1n }),
  );
  const expected = '{"health":"true","reason":"","alarms":["NOSPACE"]}';
  await eventually("the alarm is shown", async () => (await proxy.get("/health"))?.body === expected);
});
