import assert from "node:assert/strict";
import { test } from "node:test";
import { Gateway, RejectedError } from "./gateway.ts";

type Handler = (headers: Headers) => Response | Error;

function gatewayWith(handler: Handler, askForLogin: () => Promise<string | undefined>): Gateway {
  return new Gateway({
    page: "http://etcd.test/console/",
    promptForLogin: askForLogin,
    fetch: async (_input, init) => {
      const result = handler(new Headers(init?.headers));
      if (result instanceof Error) throw result;
      return result;
    },
  });
}

const rejection = (status: number, code: number, message: string) => Response.json({ code, message }, { status });

test("a call without a valid token is retried after login; concurrent calls prompt once", async () => {
  let logins = 0;
  const gateway = gatewayWith(
    (headers) =>
      headers.get("Authorization") === "fresh"
        ? Response.json({ ok: true })
        : rejection(401, 16, "etcdserver: invalid auth token"),
    async () => {
      logins++;
      return "fresh";
    },
  );
  const responses = await Promise.all([gateway.call("kv/range", {}), gateway.call("kv/range", {})]);
  assert.deepEqual(responses, [{ ok: true }, { ok: true }]);
  assert.equal(logins, 1);
});

test("a cancelled login returns the server's error", async () => {
  const gateway = gatewayWith(
    () => rejection(400, 3, "etcdserver: user name is empty"),
    async () => undefined,
  );
  await assert.rejects(gateway.call("kv/range", {}), (error) => {
    assert.ok(error instanceof RejectedError);
    assert.equal(error.message, "user name is empty");
    return true;
  });
});

test("a lost connection is reported once, and recovery is detected without another call", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  let isDown = true;
  const gateway = gatewayWith(
    () => (isDown ? new TypeError("no route") : rejection(403, 7, "etcdserver: permission denied")),
    async () => undefined,
  );
  const states: boolean[] = [];
  const { promise: isBack, resolve } = Promise.withResolvers<void>();
  gateway.onChange(() => {
    states.push(gateway.disconnectReason !== undefined);
    if (gateway.disconnectReason === undefined) resolve();
  });
  await assert.rejects(gateway.call("kv/range", {}));
  await assert.rejects(gateway.call("kv/range", {}));
  isDown = false;
  t.mock.timers.tick(1000);
  await isBack;
  assert.deepEqual(states, [true, false]);
});
