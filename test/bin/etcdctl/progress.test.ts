// watch --progress-notify of the appliance's etcdctl on both servers, compared with the notifications that upstream
// etcdctl 3.5 and later print. 3.4 does not have the flag.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { Conversation } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { etcdctlOf, etcdctlProgramOf } from "./session.ts";

const kinds: readonly ServerKind[] = ["upstream", "appliance"];
const servers = byTier<readonly ServerKind[]>({ gate: ["appliance"], full: kinds });
const brief = ["--experimental-watch-progress-notify-interval=200ms"];

/** The output for repetitions of the same notification. */
const forms = {
  simple: /^(progress notify: 2\n){3}/,
  json: /^(progress notify: 2\n\{"Header":\{"cluster_id":\d+,"member_id":\d+,"revision":2,"raft_term":\d+\},"Events":\[\],"CompactRevision":0,"Canceled":false,"Created":false\}\n){3}/,
  fields: /^(progress notify: 2\n"ClusterID" : \d+\n"MemberID" : \d+\n"Revision" : 2\n"RaftTerm" : \d+\n){3}/,
} as const;

/** The appliance keeps the JSON of earlier versions, which scripts parse. */
const formsOf37 = {
  ...forms,
  json: new RegExp(forms.json.source.replace("\\[\\]", "null").replace('"Created":false', '$&,"CancelReason":""')),
};

function startWatch(t: TestContext, tool: ServerKind, words: readonly string[]): Conversation {
  const [program, ...own] = etcdctlProgramOf[tool];
  const watch = new Conversation(program, [...own, "watch", ...words], { env: { ETCDCTL_API: "3" } });
  t.after(() => watch.kill("SIGKILL"));
  return watch;
}

for (const kind of servers) {
  test(`a watch reports progress at ${kind} etcd if requested`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const server = await TestServer.start(kind, brief);
    t.after(() => server.stop());
    const at = ["--endpoints", server.endpoint];
    const put = async (value: string): Promise<void> => {
      const { exit, stderr } = await etcdctlOf.appliance([...at, "put", "k", value], { env: {} });
      assert.equal(exit, 0, stderr);
    };
    await put("first");
    const tools = upstreamMinor() < 5 ? (["appliance"] as const) : kinds;
    const silent = startWatch(t, "appliance", [...at, "k", "--rev=2"]);
    await silent.until(/first\n/);
    for (const tool of tools) {
      for (const [form, pattern] of Object.entries(tool === "upstream" && upstreamMinor() >= 7 ? formsOf37 : forms)) {
        const watch = startWatch(t, tool, [...at, "k", "--progress-notify", "-w", form]);
        await watch.until(pattern);
        watch.kill("SIGKILL");
      }
    }
    await put("second");
    await silent.until(/second\n/);
    assert.equal(silent.stdout, "PUT\nk\nfirst\nPUT\nk\nsecond\n");
  });
}
