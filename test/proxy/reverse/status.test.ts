import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { DatagramReceiver } from "../../../src/platform/host/testing/datagram-receiver.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

test("a member counts once in the status, even if the proxy cannot reach its advertised URL", async (t) => {
  const advertised = { client: await freeAddress(), peer: await freeAddress() };
  const server = await TestServer.start("appliance", [], { advertised });
  t.after(() => server.stop());
  const receiver = new DatagramReceiver(join(await temporaryDirectory(t), "notify"));
  t.after(() => receiver.close());
  const launcher = ["env", `NOTIFY_SOCKET=${receiver.path}`];
  const proxy = await ProxyProcess.start({ launcher, args: ["--proxy-endpoints", `http://${server.endpoint}`] });
  t.after(() => proxy.dispose());
  const status = await eventually("a status", async () => receiver.take().findLast((text) => / members: /.test(text)));
  assert.match(status, /proxy to 1 of 1 members: /);
});
