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
  return buildMoves(
    members,
    pairs.map((pair) => ({ name: `m${pair[0]}`, address: `10.0.0.${pair[1]}` })),
  );
}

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
  assert.throws(() => buildMoves(known, [{ name: "m1", address: "10.0.0.6" }]), /the client URLs of m1 are unknown/);
  assert.equal(namesOf(buildMoves(known, [{ name: "m2", address: "10.0.0.6" }])), "m2");
});
