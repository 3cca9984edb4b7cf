import assert from "node:assert/strict";
import { test } from "node:test";
import type { EtcdError } from "../../../platform/base/index.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { clientError } from "../../../store/apply/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { fillRandomly, openLive } from "../testing/random-state.ts";

test("after a replacement all users get the new state", async () => {
  const { live } = await openLive();
  const next = await openLive();
  await fillRandomly(next, new SeededRandom(1), { requests: 50 });
  const heard: string[] = [];
  live.onChanges((revision, written) => heard.push(`${revision}: ${written?.changes.length}`));
  const write = live.store.write();
  write.put("a", Buffer.from("1"), 0n);
  write.end();
  live.replace(next.loaded);
  assert.equal(live.store, next.loaded.store);
  assert.equal(live.backend, next.loaded.backend);
  const after = live.store.write();
  after.put("b", Buffer.from("1"), 0n);
  after.put("c", Buffer.from("1"), 0n);
  const { revision } = after.end();
  assert.deepEqual(heard, ["2: 1", `${revision - 1}: undefined`, `${revision}: 2`]);
});

test("waits for a lease of the replaced state end", async () => {
  const { live } = await openLive();
  live.lessor.promote(0);
  live.lessor.grant(7n, 100n);
  const settled = new Promise<void>((resolve) => live.lessor.onSettled(7n, resolve));
  live.replace((await openLive()).loaded);
  await settled;
  assert.equal(live.lessor.has(7n), false);
});

test("a read that needs the disk after its state was replaced must be retried", async () => {
  const found = await openLive({ pageCacheBytesMax: 0 });
  await fillRandomly(found, new SeededRandom(2), { requests: 300 });
  const { store, backend } = found.live;
  const successor = await backend.successor();
  await successor.takeOver();
  await backend.commit();
  const everything = { key: "\0", end: "\0", revision: 0, limit: 0, countOnly: false };
  const pages = store.missingFor([everything]);
  assert.ok(pages.length > 0);
  await assert.rejects(store.load(pages), (error) => {
    assert.equal((clientError(error) as EtcdError).kind, "LeaderChanged");
    return true;
  });
  await successor.backend.close();
});

test("a replacement ends the tokens of users whose password it changes or who are gone, and no others", async () => {
  const open = async (passwords: Record<string, string>) => {
    const opened = await openLive();
    const { auth } = opened.live;
    for (const [name, password] of Object.entries({ root: "secret", ...passwords }))
      auth.addUser(etcdserverpb.AuthUserAddRequest.create({ name, hashedPassword: btoa(password) }));
    auth.grantRole(etcdserverpb.AuthUserGrantRoleRequest.create({ user: "root", role: "root" }));
    auth.enable();
    return opened;
  };
  const { live } = await open({ same: "old", changed: "old", gone: "old" });
  const users = ["same", "changed", "gone"];
  for (const user of users) live.tokens.admit(user, `token of ${user}`);
  live.replace((await open({ same: "old", changed: "new" })).loaded);
  assert.deepEqual(
    users.flatMap((user) => live.tokens.userOf(`token of ${user}`) ?? []),
    ["same"],
  );
});
