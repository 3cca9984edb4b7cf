import assert from "node:assert/strict";
import { test } from "node:test";
import { buildMoves, findCycleBreakers, orderMoves } from "./move-order.ts";

/** m1 to m5, at 10.0.0.1 to 10.0.0.5. */
const members = [1, 2, 3, 4, 5].map((n) => ({
  id: BigInt(n),
  name: `m${n}`,
  isLearner: false,
  peerUrls: [`http://10.0.0.${n}:2380`],
  clientUrls: [`http://10.0.0.${n}:2379`],
}));

/** `12` stands for m1, which moves to 10.0.0.2. */
function moves(...pairs: readonly string[]) {
  const hosts = pairs.map((pair) => ({ name: `m${pair[0]}`, address: `10.0.0.${pair[1]}` }));
  return buildMoves(members, { hosts, allowsPlain: false });
}

const to = (name: string, address: string) => ({ hosts: [{ name, address }], allowsPlain: false });

const namesOf = (some: ReturnType<typeof moves>) => some.map(({ member }) => member.name).join();

test("a member moves once its new address is free", () => {
  const { circular, ordered } = orderMoves(moves("12", "23", "36"));
  assert.equal(namesOf(ordered), "m3,m2,m1");
  assert.deepEqual(circular, []);
});

test("one member of each cycle releases its address for the others", () => {
  const all = moves("12", "23", "31", "45", "54");
  assert.equal(namesOf(orderMoves(all).circular), "m1,m2,m3,m4,m5");
  assert.equal(namesOf(findCycleBreakers(all)), "m1,m4");
  assert.equal(namesOf(findCycleBreakers(moves("12", "26"))), "");
});

test("no two members can be at one address", () => {
  assert.throws(() => moves("12"), /two members would be at http:\/\/10.0.0.2:2380/);
  assert.throws(() => moves("71"), /there is no member m7: the members are m1, m2/);
});

test("a member whose client URLs are unknown cannot move, but the others can", () => {
  const known = [{ ...members[0]!, clientUrls: [] }, members[1]!];
  assert.throws(() => buildMoves(known, to("m1", "10.0.0.6")), /the client URLs of m1 are unknown/);
  assert.equal(namesOf(buildMoves(known, to("m2", "10.0.0.6"))), "m2");
});

test("a port on localhost moves to the network only with TLS, or with --tls=false", () => {
  const at = (client: string, peer: string) => [
    { ...members[0]!, clientUrls: [`${client}:2379`], peerUrls: [`${peer}:2380`] },
  ];
  const [plain, secure, open] = ["http://localhost", "https://localhost", "http://10.0.0.1"];
  for (const local of [at(plain, plain), at(secure, plain), at(plain, secure), at(open, plain)]) {
    assert.throws(() => buildMoves(local, to("m1", "10.0.0.6")), /without TLS.*enable-tls.*--tls=false/);
    assert.equal(namesOf(buildMoves(local, { ...to("m1", "10.0.0.6"), allowsPlain: true })), "m1");
    assert.equal(namesOf(buildMoves(local, to("m1", "127.0.0.2"))), "m1");
  }
  assert.equal(namesOf(buildMoves(at(secure, secure), to("m1", "10.0.0.6"))), "m1");
});
