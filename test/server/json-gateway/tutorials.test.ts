// Goal: commands from tutorials print what the tutorials show. Method: run them verbatim in a shell,
// with another port.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { runCommand } from "../../support/command.ts";
import { TestServer } from "../../support/server.ts";

let server: TestServer | undefined;
before(async () => {
  server = await TestServer.start("appliance");
});
after(() => server?.stop());

async function typed(command: string): Promise<string> {
  const here = command
    .replaceAll("localhost:2379", server!.endpoint)
    .replaceAll("127.0.0.1:2379", server!.endpoint)
    // Without it curl notices only with the next event that nobody reads any more.
    .replace("curl -N", "curl --max-time 2 -N");
  const { stdout, exit } = await runCommand("/bin/bash", ["-c", here], { timeoutMs: 20_000 });
  assert.equal(exit, 0, here);
  return stdout;
}

const header =
  '"header":{"cluster_id":"14841639068965178418","member_id":"10276657743932975437","revision":"2","raft_term":"2"}';

const commands: readonly (readonly [string, string])[] = [
  [`curl -L http://127.0.0.1:2379/v3/kv/put -X POST -d '{"key": "Zm9v", "value": "YmFy"}'`, `{${header}}`],
  [
    `curl -L http://localhost:2379/v3/kv/range -X POST -d '{"key": "Zm9v"}'`,
    `{${header},"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}],"count":"1"}`,
  ],
  [
    `curl -L http://localhost:2379/v3/kv/range -X POST -d '{"key": "Zm9v", "range_end": "Zm9w"}' | grep -o '"count":"1"'`,
    '"count":"1"\n',
  ],
  [
    `curl -N http://localhost:2379/v3/watch -X POST -d '{"create_request": {"key":"Zm9v", "start_revision": 1} }' 2>/dev/null | head -n 1`,
    `{"result":{${header},"created":true}}\n`,
  ],
  [
    `curl -L http://localhost:2379/v3/kv/txn -X POST -d '{"compare":[{"createRevision":"2","target":"CREATE","key":"Zm9v"}],"success":[{"requestPut":{"key":"Zm9v","value":"YmFy"}}]}'`,
    `{${header.replace('"revision":"2"', '"revision":"3"')},"succeeded":true,"responses":[{"response_put":{"header":{"revision":"3"}}}]}`,
  ],
  [
    `curl -L http://localhost:2379/v3//kv/range -d '{"key": "bm9uZQ=="}'`,
    `{${header.replace('"revision":"2"', '"revision":"3"')}}`,
  ],
];

for (const [command, output] of commands) {
  test(command, async () => assert.equal(await typed(command), output));
}
