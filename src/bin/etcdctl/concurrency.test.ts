import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { runEtcdctl } from "./commands.ts";

for (const commandLine of ["lock a", "elect a b", "elect -l a"]) {
  test(`"${commandLine}" exits when interrupted, even if no server responds`, async (t) => {
    const silent = createServer((socket) => {
      t.after(() => socket.destroy());
    });
    silent.listen(0, "127.0.0.1");
    await once(silent, "listening");
    t.after(() => silent.close());
    const { port } = silent.address() as AddressInfo;
    const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: `127.0.0.1:${port}` } });
    const ended = runEtcdctl(commandLine.split(" "), io);
    await once(silent, "connection");
    io.interrupt();
    assert.notEqual(await ended, 0);
    assert.match(io.stderrText, /Error: context canceled/);
  });
}
