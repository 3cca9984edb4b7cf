import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { authpb } from "../../wire/protobuf/index.ts";
import { joinedRanges, Permissions } from "./permissions.ts";
import { isSameRange, planReplacement } from "./replace-permission.ts";

const { READ, WRITE, READWRITE } = authpb.PermissionType;
/** Some of them are the temporary ranges of others. */
const ranges = [
  ["a", ""],
  ["a", "b"],
  ["a", "\0"],
  ["a", "a\0\0"],
  ["a\0", "b"],
  ["b", "b\0"],
  ["b", "c"],
] as const;
const keys = ["", "a", "a\0", "a\0\0", "a\0\0\0", "aa", "b", "b\0", "c"];

function listAccess(permissions: Permissions): string[] {
  return (["read", "write"] as const).flatMap((to) =>
    keys.filter((key) => joinedRanges([permissions], to).covers({ key, end: "" })).map((key) => `${to} ${key}`),
  );
}

test("a replacement leaves one permission for the range, and no step loses or invents access", () => {
  const random = new SeededRandom(testSeed);
  const draw = (): authpb.Permission => {
    const [key, end] = ranges[random.below(ranges.length)]!;
    const permType = [READ, WRITE, READWRITE][random.below(3)]!;
    return authpb.Permission.create({ permType, key: Buffer.from(key), rangeEnd: Buffer.from(end) });
  };
  for (let round = 0; round < 1_000; round++) {
    let role = Permissions.none;
    for (let n = random.below(6); n > 0; n--) role = role.withOne(draw());
    const wanted = draw();
    const listOthers = () => role.toArray().filter((one) => !isSameRange(one, wanted));
    const [before, others] = [listAccess(role), listOthers()];
    const states = planReplacement(role.toArray(), wanted).map(({ kind, perm }) => {
      role = kind === "grant" ? role.withOne(perm) : role.without(perm)!;
      return listAccess(role);
    });
    assert.deepEqual(role.forRange(wanted), [wanted]);
    assert.deepEqual(listOthers(), others);
    const after = listAccess(role);
    for (const state of states) {
      assert.ok(before.every((one) => !after.includes(one) || state.includes(one)));
      assert.ok(state.every((one) => before.includes(one) || after.includes(one)));
    }
  }
});
