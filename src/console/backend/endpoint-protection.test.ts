import assert from "node:assert/strict";
import { test } from "node:test";
import { isProtectedEnough } from "./endpoint-protection.ts";

const advertised = ["http://10.0.0.2:2379", "http://127.0.0.1:22379", "https://10.0.0.2:2379"];

test("an advertised URL is used only if it protects as much as the given endpoint", () => {
  const cases = [
    [{ endpoints: ["10.0.0.1:2379"] }, true, [true, true, true]],
    [{ endpoints: ["localhost:2379"] }, true, [false, true, true]],
    [{ endpoints: ["unix:///run/etcd.sock"] }, true, [false, true, true]],
    [{ endpoints: ["127.0.0.1:2379"] }, false, [true, true, true]],
    [{ endpoints: ["https://10.0.0.1:2379"] }, false, [false, false, true]],
    [{ endpoints: ["127.0.0.1:2379"], tls: {} }, true, [false, false, true]],
    [{ endpoints: ["https://10.0.0.1:2379", "http://10.0.0.3:2379"] }, true, [true, true, true]],
  ] as const;
  for (const [given, hasCredentials, expected] of cases) {
    const allowed = advertised.map((url) => isProtectedEnough(url, { ...given, hasCredentials }));
    assert.deepEqual(allowed, expected, JSON.stringify([given, hasCredentials]));
  }
});
