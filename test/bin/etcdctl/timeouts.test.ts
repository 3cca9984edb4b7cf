// How long both etcdctl wait for servers that do not respond, and how they exit: at an address where nobody listens,
// and at one that accepts connections and stays silent.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { freeAddress } from "../../support/addresses.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { etcdctlOf, type Scenario, type Step, transcriptOf } from "./session.ts";
import { asNewer } from "./versions.ts";

/** Accepts connections and stays silent. */
async function silentServer(t: TestContext): Promise<string> {
  const open = new Set<Socket>();
  const server = createServer((socket) => {
    open.add(socket);
    socket.on("error", () => {});
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.close();
    for (const socket of open) socket.destroy();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const quick = "--command-timeout=250ms";
/**
 * A token is requested while the client connects, which has another timeout: without it, this would take ten times as
 * long.
 */
const quickDial = "--command-timeout=2500ms --dial-timeout=250ms --user=root:secret";

const steps: readonly Step[] = [
  ...[
    "get a",
    "put a b",
    "del a",
    "compaction 1",
    "member list",
    "member remove 1",
    "endpoint status",
    "endpoint status -w json",
    "endpoint health",
    "endpoint health -w table",
    "endpoint hashkv",
    "endpoint health --cluster",
    "alarm list",
    "alarm disarm",
    "defrag",
    "move-leader 1",
    "lease grant 10",
    "lease revoke 1",
    "auth enable",
    "snapshot save $out/none.db",
  ].map((command) => `! ${command} ${quick}`),
  ...[
    "get a",
    "put a b",
    "watch a",
    "lock a",
    "elect a b",
    "endpoint status",
    "endpoint health",
    "snapshot save $out/none.db",
  ].map((command) => `! ${command} ${quickDial}`),
  "! get a --command-timeout=0s",
  "! get a --command-timeout=-1s",
  { run: "! get a", env: { ETCDCTL_COMMAND_TIMEOUT: "250ms" } },
  { run: "! get a --user=root:secret", env: { ETCDCTL_DIAL_TIMEOUT: "250ms" } },
];

/** With these, upstream etcdctl waits forever, whatever its timeout. With upstream's exit codes. */
const endless = { txn: 1, "lease timetolive 1": 2, "lease list": 2, "user list": 1, "role list": 1 };

const scenario: Scenario = { name: "nobody answers", steps };

async function saidBy(tool: "upstream" | "appliance", endpoint: string, out: string): Promise<string> {
  const server = { endpoint, places: { $out: out } };
  return asNewer(await transcriptOf(server, scenario, etcdctlOf[tool]));
}

const silent = { "where connections are accepted and nothing is said": silentServer };
/** In the gate, a recorded scenario has the address where nobody listens. */
const places = byTier<Record<string, (t: TestContext) => Promise<string>>>({
  gate: silent,
  full: { ...silent, "where nobody listens": () => freeAddress() },
});

for (const [where, open] of Object.entries(places)) {
  test(`both etcdctl respect their timeout, ${where}`, async (t) => {
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const [endpoint, out] = await Promise.all([open(t), temporaryDirectory(t)]);
    const [upstream, appliance] = await Promise.all([
      saidBy("upstream", endpoint, out),
      saidBy("appliance", endpoint, await temporaryDirectory(t)),
    ]);
    assert.doesNotMatch(upstream, /\(unexpected\)/);
    assert.equal(appliance, upstream);
  });
}

test("the appliance's etcdctl respects its timeout even where upstream etcdctl waits forever", async (t) => {
  const endpoint = await silentServer(t);
  const env = { ETCDCTL_ENDPOINTS: endpoint, ETCDCTL_COMMAND_TIMEOUT: "250ms" };
  for (const [command, wanted] of Object.entries(endless)) {
    const stdin = "\n\n\n";
    const { stdout, stderr, exit } = await etcdctlOf.appliance(command.split(" "), { env, stdin });
    assert.deepEqual({ stdout, exit }, { stdout: "", exit: wanted }, command);
    assert.match(stderr, /^Error: .*context deadline exceeded/m, command);
  }
});
