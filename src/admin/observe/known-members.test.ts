import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { formatMembersLine, peersFilePath } from "../../store/datadir/layout/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { findKnownMembers } from "./known-members.ts";

/** The peer port of member `id`. It drops connections until it is given a member list. */
async function startPeer(t: TestContext, id: number) {
  const server = createServer(({ url, socket }, response) => {
    const { members, leader, lastIndex } = peer;
    if (members === undefined) return socket.destroy();
    const state = { member: String(id), leader, lastTerm: 2, lastIndex };
    const listed = members.map(({ id, name, url }) => ({ id, name, peerURLs: [url] }));
    return response.end(JSON.stringify(url === "/members" ? listed : state));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  const peer = {
    id,
    name: `m${id}`,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    leader: "1",
    lastIndex: 10,
    members: undefined as readonly { id: number; name: string; url: string }[] | undefined,
  };
  return peer;
}

/** This machine has m1, whose settings lack m3. */
async function setUp(t: TestContext) {
  const [m1, m2, m3] = [await startPeer(t, 1), await startPeer(t, 2), await startPeer(t, 3)];
  const directory = await temporaryDirectory(t);
  const [file, dataDir] = [join(directory, "m1.conf"), join(directory, "data")];
  const urls = `ETCD_LISTEN_PEER_URLS=${m1.url}\nETCD_INITIAL_ADVERTISE_PEER_URLS=${m1.url}`;
  await writeFile(
    file,
    `ETCD_NAME=m1\nETCD_DATA_DIR=${dataDir}\n${urls}\nETCD_INITIAL_CLUSTER=m1=${m1.url},m2=${m2.url}\n`,
  );
  const settings = await readMemberSettings(file);
  const all = [m1, m2, m3].map(({ id, name, url }) => {
    return { id: BigInt(id), name, peerUrls: [url], clientUrls: [], isLearner: false };
  });
  const remember = () => writeFile(peersFilePath(dataDir), formatMembersLine(all));
  const find = async () => {
    const { members, source } = await findKnownMembers(settings);
    return [members.map(({ name }) => name).join(), source.kind === "member" ? source.peerUrl : source.kind];
  };
  return { m1, m2, m3, remember, find };
}

test("a running member takes precedence over the peers file, and that over the settings", async (t) => {
  const { m1, m2, m3, remember, find } = await setUp(t);
  assert.deepEqual(await find(), ["m1,m2", "settings"]);
  await remember();
  assert.deepEqual(await find(), ["m1,m2,m3", "peers-file"]);
  m3.members = [m1, m3];
  assert.deepEqual(await find(), ["m1,m3", m3.url]);
  m1.members = [m1, m2];
  assert.deepEqual(await find(), ["m1,m2", m1.url]);
});

test("without a leader, the member with the newest log has the list", async (t) => {
  const { m1, m2, m3, find } = await setUp(t);
  Object.assign(m1, { members: [m1, m2], leader: "0" });
  Object.assign(m2, { members: [m1, m2, m3], lastIndex: 11 });
  assert.deepEqual(await find(), ["m1,m2,m3", m2.url]);
  m2.lastIndex = 9;
  assert.deepEqual(await find(), ["m1,m2", m1.url]);
});

test("another cluster at a known address is ignored", async (t) => {
  const { m1, m2, m3, remember, find } = await setUp(t);
  m2.members = [{ ...m1, url: m3.url }, m2];
  assert.deepEqual(await find(), ["m1,m2", "settings"]);
  m2.members = [m1, m2].map((member) => ({ ...member, id: member.id + 10 }));
  m1.members = [{ ...m1, name: "other" }];
  await remember();
  assert.deepEqual(await find(), ["m1,m2,m3", "peers-file"]);
});
