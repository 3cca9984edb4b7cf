import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { reservePort } from "./reserve-port.ts";

test("another process is not given a reserved port, with or without a listener", async (t) => {
  const port = await reservePort();
  const next = await reservePort();
  assert.notEqual(next, port);
  const server = createServer().listen(next, "127.0.0.2");
  t.after(() => server.close());
  await once(server, "listening");
  // Another process that begins its search where this one did meets both ports first.
  const module = JSON.stringify(new URL("./reserve-port.ts", import.meta.url));
  const script = `Object.defineProperty(process, "pid", { value: ${process.pid} });
    const { reservePort } = await import(${module});
    process.stdout.write(String(await reservePort()));`;
  const other = Number(execFileSync(process.execPath, ["--input-type=module", "-e", script]));
  assert.ok(other > 0 && other !== port && other !== next, `${other} after ${port} and ${next}`);
});
