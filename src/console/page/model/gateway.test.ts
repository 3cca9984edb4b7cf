import assert from "node:assert/strict";
import { test } from "node:test";
import { Gateway, LoginRequiredError, UnreachableError } from "./gateway.ts";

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

test("after a cancelled login, only an action of the user prompts again", async () => {
  let prompts = 0;
  const gateway = gatewayWith(
    () => rejection(400, 3, "etcdserver: user name is empty"),
    async () => void prompts++,
  );
  const automatic = gateway.automatic({ signal: new AbortController().signal });
  for (let n = 0; n < 3; n++) await assert.rejects(automatic.call("kv/range", {}), LoginRequiredError);
  assert.equal(prompts, 1);
  await assert.rejects(gateway.call("kv/put", {}), LoginRequiredError);
  assert.equal(prompts, 2);
});

test("every call that may have changed something is reported, also if its outcome is unknown", async () => {
  let writes = 0;
  const gateway = new Gateway({
    page: "http://etcd.test/console/",
    promptForLogin: async () => undefined,
    onWrite: () => writes++,
    fetch: async (url) => (String(url).endsWith("/put") ? Promise.reject(new TypeError("reset")) : Response.json({})),
  });
  await gateway.call("kv/range", {});
  await gateway.automatic({ signal: new AbortController().signal }).call("auth/user/list", {});
  assert.equal(writes, 0);
  await gateway.call("kv/txn", {});
  await assert.rejects(gateway.call("kv/put", {}), UnreachableError);
  assert.equal(writes, 2);
});
