import assert from "node:assert/strict";
import { test } from "node:test";
import { Turns, unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { parseTarget } from "../../../wire/http/index.ts";
import { PlainProxy } from "./plain-proxy.ts";

test("a lease renewal as JSON is forwarded before the requests that wait, unless its connection is heavy", async () => {
  const forwarded: string[] = [];
  const forward = async ({ target }: { target: string }) => {
    forwarded.push(target);
    return { statusCode: 200, rawHeaders: [] };
  };
  const proxy = new PlainProxy({
    forwarder: { forward },
    headers: { isLoop: () => false, isLocalClient: () => false, via: () => "proxy" },
    turns: new Turns(new ManualClock()),
    access: { corsOrigins: [], hosts: ["*"] },
    onResponse() {},
  } as never);
  const post = (path: string, heldBytes = 0) => {
    const memory = unlimitedReservation();
    memory.charge(heldBytes);
    return proxy.reply({ method: "POST", target: parseTarget(path), fields: [], host: "h", memory } as never);
  };
  await Promise.all([post("/v3/kv/range"), post("/v3/lease/keepalive?heavy", 1e6), post("/v3/lease/keepalive")]);
  assert.deepEqual(forwarded, ["/v3/lease/keepalive", "/v3/kv/range", "/v3/lease/keepalive?heavy"]);
});
