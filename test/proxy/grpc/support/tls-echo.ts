import { once } from "node:events";
import { readFile } from "node:fs/promises";
import type { TestContext } from "node:test";
import { createServer } from "node:tls";
import type { CertificateFiles } from "../../../../src/client/core/testing/certificates.ts";
import { freeAddress, loopbackHost } from "../../../support/addresses.ts";

/** Accepts TLS connections until the test ends, and echoes what it receives. @returns `host:port` */
export async function startTlsEcho(t: TestContext, files: CertificateFiles): Promise<string> {
  const [cert, key] = [await readFile(files.cert), await readFile(files.key)];
  const server = createServer({ cert, key }, (socket) => {
    socket.on("error", () => {});
    socket.pipe(socket);
  });
  // Clients that do not trust the certificate leave during the handshake.
  server.on("tlsClientError", () => {});
  const address = await freeAddress();
  server.listen(Number(address.split(":")[1]), loopbackHost);
  await once(server, "listening");
  t.after(() => server.close());
  return address;
}
