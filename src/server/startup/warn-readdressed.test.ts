import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields } from "../../platform/base/index.ts";
import { warnReaddressed } from "./warn-readdressed.ts";

function warningsFor(advertised: readonly string[], recorded: readonly string[]): LogFields[] {
  const logged: LogFields[] = [];
  const nobody = (): void => undefined;
  const warn = (_message: string, fields: LogFields = {}): void => void logged.push(fields);
  const member = { id: 0xabn, name: "m", clientUrls: [], isLearner: false };
  warnReaddressed(
    { memberId: 0xabn, members: [{ ...member, peerUrls: recorded }], advertised },
    { debug: nobody, info: nobody, warn, error: nobody },
  );
  return logged;
}

test("a member with new URLs is told how to update the cluster", () => {
  const [fields] = warningsFor(["http://b:1"], ["http://a:1"]);
  assert.deepEqual(fields, {
    "local-member-id": "ab",
    advertised: ["http://b:1"],
    recorded: ["http://a:1"],
    advice: "etcdctl member update ab --peer-urls=http://b:1",
  });
});

test("there is no warning if the URLs are unchanged, or the member is not yet known", () => {
  assert.deepEqual(warningsFor(["http://a:1", "http://b:1"], ["http://b:1", "http://a:1"]), []);
  assert.deepEqual(warningsFor(["http://a:1"], []), []);
});
