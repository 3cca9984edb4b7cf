// An open page polls for days. That must add nothing to the raft log, and no stream of rejections to any other log.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { ConsoleMembers } from "../../../src/console/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { addUsers } from "../page/accounts.ts";
import { startMember } from "../page/served-page.ts";
import { ConsoleAddress, startConsole } from "./console-program.ts";

/** Returns the raft index afterwards. Like the page, it does not repeat the reports that need the role root. */
async function poll(page: ConsoleAddress, token: string | undefined): Promise<string> {
  const headers = { Authorization: token };
  for (const path of ["host", "health", "certificates"]) await page.json(`api/${path}`, { headers });
  const { findings } = await page.json<{ findings: { code: string }[] }>("api/doctor", { headers, body: {} });
  for (const expected of ["quorum-ok", "alarms-none"]) assert.ok(findings.some(({ code }) => code === expected));
  return (await page.json<ConsoleMembers>("api/members", { headers })).members[0]!.status!.raftIndex;
}

for (const kind of ["appliance", "upstream"] as const) {
  test(`polling writes nothing and is not rejected, for any user of ${kind === "upstream" ? "upstream etcd" : "the appliance"}`, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    const audit = join(await temporaryDirectory(t), "audit.log");
    const server = await startMember(kind === "appliance" ? ["--console", `--audit-log=${audit}`] : [], kind);
    t.after(() => server.stop());
    const start = async (...args: string[]): Promise<ConsoleAddress> => {
      const { page, interrupt } = await startConsole(["--endpoints", server.endpoint, ...args]);
      t.after(interrupt);
      if (args.length > 0) await page.enter();
      return page;
    };
    const anonymous = await start();
    assert.equal(await poll(anonymous, undefined), await poll(anonymous, undefined));
    await addUsers(server);
    const logIn = async (name: string): Promise<string> =>
      (await anonymous.json<{ token: string }>("../v3/auth/authenticate", { body: { name, password: "secret" } }))
        .token;
    const own = kind === "appliance" ? [new ConsoleAddress(`http://${server.endpoint}/console/`)] : [];
    const tokens = [await logIn("root"), await logIn("reader")];
    const visitors = [
      ...[anonymous, ...own].flatMap((page) => tokens.map((token) => [page, token] as const)),
      [await start("--user=reader:secret"), undefined] as const,
    ];
    const pollAll = async (): Promise<string> => {
      // These reports need no login, which is impossible without a quorum.
      for (const path of ["host", "health", "certificates"]) await anonymous.json(`api/${path}`);
      assert.match((await anonymous.request("api/doctor", { body: {} })).body, /quorum-ok/);
      let index = "";
      for (const [page, token] of visitors) index = await poll(page, token);
      return index;
    };
    let marks = 0;
    /** The audit log is written in the background, so this waits for a request of its own. */
    const countRejections = async (): Promise<number> => {
      if (kind === "upstream") return 0;
      const mark = `mark-${++marks}`;
      await anonymous.json("../v3/kv/range", { body: { key: btoa(mark) }, headers: { Authorization: tokens[0] } });
      await eventually("the mark is audited", async () => (await readFile(audit, "utf8")).includes(mark));
      return (await readFile(audit, "utf8")).match(/"outcome":"(?!OK)/g)?.length ?? 0;
    };
    const countLogged = (): number => server.log.match(/denied|name is empty|invalid auth|\/health/gi)?.length ?? 0;
    const observe = async () => [await pollAll(), await countRejections(), countLogged()];
    // The first round logs in, and finds out who has the role root.
    const before = await observe();
    assert.deepEqual(await observe(), before, server.logTail);
  });
}
