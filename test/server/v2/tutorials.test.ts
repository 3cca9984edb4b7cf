// Goal: commands from tutorials of the v2 API print what the tutorials show. Method: run them verbatim in a shell, with
// another port. The responses are those that upstream etcd 3.4 gives.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { runCommand } from "../../support/command.ts";
import { TestServer } from "../../support/server.ts";
import { requestV2 } from "./v2-client.ts";

let server: TestServer | undefined;
before(async () => {
  server = await TestServer.start("appliance", ["--enable-v2"]);
});
after(() => server?.stop());

async function typed(command: string): Promise<string> {
  const here = command.replaceAll("127.0.0.1:2379", server!.endpoint);
  const { stdout, exit } = await runCommand("/bin/bash", ["-c", here], { timeoutMs: 20_000 });
  assert.equal(exit, 0, here);
  return stdout.trimEnd();
}

const message = (value: string, index: number): string =>
  `{"key":"/message","value":"${value}","modifiedIndex":${index},"createdIndex":${index}}`;

const commands: readonly (readonly [string, string])[] = [
  [
    'curl http://127.0.0.1:2379/v2/keys/message -XPUT -d value="Hello world"',
    `{"action":"set","node":${message("Hello world", 4)}}`,
  ],
  ["curl http://127.0.0.1:2379/v2/keys/message", `{"action":"get","node":${message("Hello world", 4)}}`],
  [
    'curl -L http://127.0.0.1:2379/v2/keys/message -XPUT -d value="Hello etcd"',
    `{"action":"set","node":${message("Hello etcd", 5)},"prevNode":${message("Hello world", 4)}}`,
  ],
  [
    "curl 'http://127.0.0.1:2379/v2/keys/message?wait=true&waitIndex=5'",
    `{"action":"set","node":${message("Hello etcd", 5)},"prevNode":${message("Hello world", 4)}}`,
  ],
  ["curl -L http://127.0.0.1:2379/v2//keys/./message | head -c 15", '{"action":"get"'],
  [
    "curl http://127.0.0.1:2379/v2/keys/message -XDELETE",
    `{"action":"delete","node":{"key":"/message","modifiedIndex":6,"createdIndex":5},"prevNode":${message("Hello etcd", 5)}}`,
  ],
  [
    "curl http://127.0.0.1:2379/v2/keys/queue -XPOST -d value=Job1",
    '{"action":"create","node":{"key":"/queue/00000000000000000007","value":"Job1","modifiedIndex":7,"createdIndex":7}}',
  ],
  [
    "curl http://127.0.0.1:2379/v2/keys/foo?prevExist=false -XPUT -d value=three",
    '{"action":"create","node":{"key":"/foo","value":"three","modifiedIndex":8,"createdIndex":8}}',
  ],
  [
    "curl http://127.0.0.1:2379/v2/keys/foo?prevValue=two -XPUT -d value=three",
    '{"errorCode":101,"message":"Compare failed","cause":"[two != three]","index":8}',
  ],
  [
    "curl http://127.0.0.1:2379/v2/keys/foo -XPUT --data-urlencode value@- <<< 'from a file'",
    '{"action":"set","node":{"key":"/foo","value":"from a file\\n","modifiedIndex":9,"createdIndex":9},"prevNode":{"key":"/foo","value":"three","modifiedIndex":8,"createdIndex":8}}',
  ],
  ["curl --http2-prior-knowledge -sI http://127.0.0.1:2379/v2/keys/foo | grep -i x-etcd-index", "x-etcd-index: 9"],
];

for (const [command, output] of commands) {
  test(command, async () => assert.equal(await typed(command), output));
}

test("--cors applies to the v2 API too", async (t) => {
  const guarded = await TestServer.start("appliance", ["--enable-v2", "--cors=http://app.example"]);
  t.after(() => guarded.stop());
  const headers = { Origin: "http://app.example" };
  const response = await fetch(`http://${guarded.endpoint}/v2/keys`, { headers });
  assert.equal(response.headers.get("Access-Control-Allow-Origin"), "http://app.example");
  const other = await fetch(`http://${guarded.endpoint}/v2/keys`);
  assert.equal(other.headers.get("Access-Control-Allow-Origin"), null);
});

test("without --enable-v2 there is no v2 API", async (t) => {
  const plain = await TestServer.start("appliance");
  t.after(() => plain.stop());
  const { status } = await requestV2(plain.endpoint, { method: "GET", path: "/v2/keys" });
  assert.equal(status, 404);
});
