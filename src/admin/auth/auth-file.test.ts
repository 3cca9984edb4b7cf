import assert from "node:assert/strict";
import { test } from "node:test";
import { parseAuthFile } from "./auth-file.ts";

test("permissions are keys, ranges and prefixes", () => {
  const { roles } = parseAuthFile(`roles:
    a: [{access: read, key: k}, {access: write, key: k, end: m}, {access: readwrite, prefix: p/}, {access: read, prefix: ""}]`);
  const permissions = roles.get("a");
  assert.ok(Array.isArray(permissions));
  const shown = permissions.map(({ permType, key, rangeEnd }) => `${permType} ${key} ${rangeEnd}`);
  assert.deepEqual(shown, ["0 k ", "1 k m", "2 p/ p0", "0 \0 \0"]);
});

test("an error names the place and never the password", () => {
  for (const [text, expected] of [
    ["", /is empty/],
    ["user: {}", /the file may have only these fields: roles, users/],
    ["users: {ann: {password: 'hunter2}}", /invalid YAML in line 1/],
    ["users: {ann: {password: *hunter2}}", /invalid YAML/],
    ["users: {ann: {password: !hunter2 x}}", /invalid YAML/],
    ["users: {ann: {password:hunter2}}", /users.ann may have only/],
    ["users: {ann: hunter2}", /users.ann must be a mapping/],
    ["users: {ann: {keepPassword: hunter2}}", /keepPassword must be true or false/],
    ["users: {ann: {keepPassword: true, password: hunter2}}", /has both/],
    ["users: {ann: {password: 007}}", /users.ann.password must be a string/],
    [`users: {ann: {password: ${"hunter2".repeat(11)}}}`, /1 to 72 bytes/],
    ["users: {root: absent}", /cannot be absent/],
    ["roles: {a: [{access: all, key: k}]}", /roles.a\[0\].access must be/],
    ["roles: {a: [{access: read}]}", /needs either prefix/],
    ["roles: {a: [{access: read, key: k, end: a}]}", /an end after it/],
    ["roles: {a: [{access: read, key: k}, {access: write, key: k}]}", /repeats a range/],
  ] as const) {
    assert.throws(
      () => parseAuthFile(text),
      ({ message }) => expected.test(message) && !message.includes("hunter2"),
      text,
    );
  }
});
