import assert from "node:assert/strict";
import { test } from "node:test";
import { LightClient } from "../../../src/client/light/index.ts";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";

const { MemberUpdateRequest, MemberListRequest, PutRequest } = etcdserverpb;
const { MemberList, MemberUpdate } = services["etcdserverpb.Cluster"];
const { Put } = services["etcdserverpb.KV"];

const hosts = [loopbackHost, "127.0.0.1", "localhost"];

test("three members that started in plain text become a TLS cluster one by one, without a failed write", async (t) => {
  const ca = await TestCa.create(t);
  const { cert, key } = await ca.issue("member", { hosts });
  const files = ["", "peer-"].flatMap((side) => [
    `--${side}cert-file=${cert}`,
    `--${side}key-file=${key}`,
    `--${side}trusted-ca-file=${ca.caFile}`,
    `--${side}client-cert-auth`,
  ]);
  const members = [1, 2, 3].map(() => ({ kind: "appliance" as const }));
  await Cluster.with({ members }, async (cluster) => {
    const writer = startWriter(cluster.members);
    cluster.beforeEnd(() => writer.abort());
    const [peerUrls, clientUrls] = [new Map<ClusterMember, string>(), [] as string[]];
    const restart = async (member: ClusterMember, flags: readonly string[]) => {
      await member.stop();
      member.start([...files, ...flags]);
      await cluster.ready();
    };
    // First, all get their certificates, and listen in both ways.
    for (const member of cluster.members) {
      const peer = `https://${await freeAddress()}`;
      const client = `https://${await freeAddress()}`;
      peerUrls.set(member, peer);
      clientUrls.push(client);
      await restart(member, [
        `--listen-peer-urls=${member.peerUrl},${peer}`,
        `--listen-client-urls=${member.clientUrl},${client}`,
      ]);
    }
    for (const [member, url] of peerUrls) {
      const request = MemberUpdateRequest.create({ id: member.id, peerUrls: [url] });
      await member.client.request(MemberUpdate, request);
      await cluster.ready();
    }
    for (const [n, [member, url]] of [...peerUrls].entries()) {
      await restart(member, [
        `--listen-peer-urls=${url}`,
        `--listen-client-urls=${member.clientUrl},${clientUrls[n]}`,
        `--advertise-client-urls=${clientUrls[n]}`,
      ]);
    }
    const tls = { caFile: ca.caFile, certFile: cert, keyFile: key };
    const client = new LightClient({ endpoints: clientUrls, tls });
    const list = await client.unary(MemberList, MemberListRequest.create({}));
    client.close();
    for (const { peerUrls, clientUrls } of list.members) {
      assert.match([...peerUrls, ...clientUrls].join(), /^https:[^,]+,https:[^,]+$/);
    }
    const { written, failures } = await writer.end();
    assert.deepEqual(failures, []);
    t.diagnostic(`${written} writes`);
  });
});

/** Writes one key after another, like a client that knows all members. */
function startWriter(members: readonly ClusterMember[]) {
  const client = new LightClient({ endpoints: members.map(({ clientUrl }) => clientUrl) });
  const failures: string[] = [];
  let [written, isOver] = [0, false];
  const running = (async () => {
    while (!isOver) {
      const request = PutRequest.create({ key: Buffer.from(`a${written}`) });
      await client.unary(Put, request, { timeoutMs: 10_000 }).then(
        () => written++,
        (error: unknown) => isOver || failures.push(String(error)),
      );
      await new Promise((resolve) => setImmediate(resolve));
    }
  })();
  const abort = (): void => {
    isOver = true;
    client.close();
  };
  return {
    abort,
    async end() {
      isOver = true;
      await running;
      client.close();
      return { written, failures };
    },
  };
}
