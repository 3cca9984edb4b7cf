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
    for (const login of [undefined, "root:guess"]) {
      await assert.rejects(apply("root: {}", login), /Rolled back.*an administrator can log in/s);
    }
    assert.equal(await ctl("user list"), "ann\nroot\n");
  });

  await t.test("the only administrator with a password cannot resign", async () => {
    await apply("root: {}, bob: { password: two, roles: [root] }");
    await assert.rejects(apply("bob: absent", "bob:two"), /bob would be no administrator/);
    await ctl("auth disable --user bob:two");
    await ctl("user delete bob");
  });

  await t.test("users who were created without a password get one", async () => {
    const users = "root: { password: one }, ann: { password: two, roles: [root] }";
    assert.match(await apply(users), /log in as an administrator.*\nDone/);
    for (const login of ["root:one", "ann:two"]) assert.match(await apply(users, login), /^Nothing to do/);
  });

  await t.test("the caller may change its password, and resign if root has one", async () => {
    await apply("ann: { password: three, roles: [root] }", "ann:two");
    await apply("ann: {}", "ann:three");
    await assert.rejects(ctl("user list --user ann:three"), /permission denied/);
  });

  await t.test("root's password may have been set separately", async () => {
    await ctl("auth disable --user root:one");
    await assert.rejects(apply("root: {}", "root:guess"), /Rolled back/);
    await apply("root: {}");
    await assert.rejects(ctl("user list"), /user name is empty/);
  });

  await t.test("the temporary administrator does not stay, even after an interruption", async () => {
    await ctl("auth disable --user root:one");
    await ctl("user add auth-apply-rescue:lost");
    await apply("root: {}", "root:one");
    assert.equal(await ctl("user list --user root:one"), "ann\nroot\n");
  });
});
