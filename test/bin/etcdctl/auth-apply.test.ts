import assert from "node:assert/strict";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/commands.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { TestServer } from "../../support/server.ts";

test("auth apply leaves an administrator who can log in", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const ctl = async (command: string, stdin = "") => {
    const io = fakeIo({ stdin });
    const flags = ["--endpoints", server.endpoint, "--dial-timeout=60s", "--command-timeout=60s"];
    if ((await runEtcdctl([...flags, ...command.split(" ")], io)) !== 0) throw new Error(io.stderrText);
    return io.stdoutText;
  };
  const apply = (users: string, login?: string) =>
    ctl(`auth apply - --yes${login ? ` --user ${login}` : ""}`, `users: { ${users} }`);
  for (const name of ["root", "ann"]) await ctl(`user add ${name} --no-password`);

  await t.test("authentication stays disabled if nobody could log in", async () => {
    await assert.rejects(apply("root: {}"), /users.root needs a password/);
    await assert.rejects(apply("root: {}", "root:guess"), /Rolled back.*cannot log in as an administrator/s);
    assert.equal(await ctl("user list"), "ann\nroot\n");
  });

  await t.test("users who were created without a password get one", async () => {
    const users = "root: { password: one }, ann: { password: two, roles: [root] }";
    assert.match(await apply(users), /log in as an administrator.*\nDone/);
    for (const login of ["root:one", "ann:two"]) assert.match(await apply(users, login), /^Nothing to do/);
  });

  await t.test("the caller may change its password, but not remove the only known login", async () => {
    await apply("ann: { password: three, roles: [root] }", "ann:two");
    await assert.rejects(apply("ann: absent", "ann:three"), /ann would be no administrator/);
  });

  await t.test("the temporary administrator does not stay, even after an interruption", async () => {
    await ctl("auth disable --user root:one");
    await ctl("user add auth-apply-rescue:lost");
    await apply("root: {}", "root:one");
    assert.equal(await ctl("user list --user root:one"), "ann\nroot\n");
  });
});
