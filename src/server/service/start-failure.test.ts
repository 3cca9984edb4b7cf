import assert from "node:assert/strict";
import { test } from "node:test";
import { InvariantError } from "../../platform/base/index.ts";
import { WalMissingError } from "../../store/wal/index.ts";
import { formatStartFailure } from "./start-failure.ts";

test("a failure is reported in one line, with its cause", () => {
  const cause = new Error("IO error: LOCK:\nResource temporarily unavailable");
  const error = new Error("Cannot open the backend at /data/member/store", { cause });
  assert.equal(
    formatStartFailure(error, "/data"),
    "Cannot open the backend at /data/member/store: IO error: LOCK: Resource temporarily unavailable",
  );
  assert.equal(formatStartFailure("text", "/data"), "text");
});

test("a bug is reported with its stack", () => {
  assert.match(formatStartFailure(new InvariantError("entries are applied in order"), "/data"), /\n {4}at /);
});

test("without a WAL, the command that creates a cluster from the store is shown", () => {
  assert.match(
    formatStartFailure(new WalMissingError("Cannot find a log in /data/member/wal"), "/data"),
    /^Cannot find a log in .*: etcdutl snapshot restore \/data\/member\/store --data-dir /,
  );
});
