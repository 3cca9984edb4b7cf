import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo, LookupFunction } from "node:net";
import { test } from "node:test";
import { createServer } from "node:tls";
import { createTlsContext } from "../pem/index.ts";
import { TrustStore } from "../x509/index.ts";
import { createEntity } from "../x509/testing/test-entity.ts";
import { sans } from "../x509/testing/write-certificate.ts";
import { connectTls } from "./verified-tls.ts";

test("a server is verified at the second address of its name, after the first one has refused", async (t) => {
  const { x509, privateKey } = createEntity("m1", { extensions: [sans(["DNS:m1.test"])] });
  const server = createServer({ cert: String(x509), key: privateKey.export({ type: "pkcs8", format: "pem" }) });
  server.on("secureConnection", (socket) => socket.on("error", () => undefined).end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const addresses = ["::1", "127.0.0.1"].map((address) => ({ address, family: address === "::1" ? 6 : 4 }));
  const lookup: LookupFunction = (_host, _options, done) => process.nextTick(done, null, addresses);
  const connect = (host: string) => {
    const options = { host, port: (server.address() as AddressInfo).port, lookup };
    const socket = connectTls(options, {
      secureContext: createTlsContext(),
      trust: TrustStore.of([x509], "the test"),
      host,
    });
    return once(socket, "secureConnect").finally(() => socket.destroy());
  };
  await connect("m1.test");
  await assert.rejects(connect("m2.test"), /m2\.test/);
});
