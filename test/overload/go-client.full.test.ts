// Upstream's Go client at a member and at both proxies whose memory budget is full.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { buildGo } from "../support/build-go.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { Conversation, runCommand } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";
import { connectHttp2 } from "../support/raw-grpc.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { slowLink } from "../support/slow-link.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { startWithSmallBudget } from "./small-budget.ts";

const timeoutMs = 120_000;
const idleConnectionBytes = 12 * 1024;

test("the Go client under overload", async (t) => {
  if (spawnSync("go", ["version"]).status !== 0) return skipOutsideCi(t, "go is not installed");
  const program = join(await temporaryDirectory(t), "bad-network");
  await buildGo(join(import.meta.dirname, "../client/third-party/bad-network"), program);
  for (const kind of ["member", "reverse", "gRPC"] as const) {
    for (const login of ["", "root"]) {
      await t.test(
        `${kind}: streams resume and other calls have no effect, ${login ? "with" : "without"} a login`,
        async (t) => checkRefusals(t, { program, login, ...(await startWithSmallBudget(t, kind)) }),
      );
    }
    await t.test(`${kind}: no put of a burst on a slow link is reset`, async (t) => {
      const { endpoint } = await startWithSmallBudget(t, kind);
      const far = await slowLink(t, endpoint, { megabitsPerSecond: 10, delayMs: 15 });
      const { exit, stderr } = await runCommand(program, ["burst", far], { timeoutMs });
      assert.deepEqual({ exit, stderr }, { exit: 0, stderr: "" });
    });
  }
});

type Setup = Awaited<ReturnType<typeof startWithSmallBudget>> & { readonly program: string; readonly login: string };

async function checkRefusals(t: TestContext, { program, login, endpoint, metric }: Setup): Promise<void> {
  for (const command of login ? [`user add ${login}:${login}`, "auth enable"] : []) {
    const [etcdctl, ...args] = ownCommand("etcdctl");
    assert.equal((await runCommand(etcdctl, [...args, "--endpoints", endpoint, ...command.split(" ")])).exit, 0);
  }
  const client = new Conversation(program, ["refusals", endpoint], { env: { LOGIN: login } });
  t.after(() => client.kill("SIGKILL"));
  // Watchers and idle connections never stall, so nothing is dropped to make room.
  const budgetBytes = await metric("budget_bytes");
  for (let n = 0; (await metric("used_bytes")) < budgetBytes / 2; n++) {
    client.say("grow\n");
    await client.until(new RegExp(`grown ${n}\n`));
  }
  const length = (0.93 * budgetBytes - (await metric("used_bytes"))) / idleConnectionBytes;
  const idle = Array.from({ length }, () => connectHttp2(t, endpoint));
  await Promise.all(idle.map((session) => once(session, "remoteSettings")));

  client.say("full\n");
  await client.until(/^refused/m, timeoutMs);
  await client.until(login ? /failed Authenticate Unavailable/ : /failed Watch Unavailable/);
  for (const session of idle) session.destroy();
  await eventually("there is room", async () => (await metric("used_bytes")) < 0.6 * budgetBytes);
  client.say("room\n");
  const { exit, stderr } = await client.end(timeoutMs);
  assert.deepEqual({ exit, stderr }, { exit: 0, stderr: "" });
}
