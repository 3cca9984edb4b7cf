import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { test } from "node:test";
import { TLSSocket } from "node:tls";
import { findDescriptor } from "../base/index.ts";
import { loadTcpSockets } from "./tcp-sockets.ts";

test("the output for a client that does not read is limited, measured and discarded", async (t) => {
  const tcp = loadTcpSockets()!;
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1").pause();
  t.after(() => {
    server.close();
    client.destroy();
  });
  const [socket] = (await once(server, "connection")) as [Socket];
  const fd = findDescriptor(socket);
  client.write("hello");
  await once(socket, "data");
  assert.deepEqual([tcp.readTransferredBytes(fd), tcp.readQueuedBytes(fd)], [5, 0]);

  tcp.limitUnsent(fd, 64 << 10);
  socket.write(Buffer.alloc(16 << 20));
  const bytes = tcp.readQueuedBytes(fd)!;
  assert.ok(bytes > 0 && bytes < 512 << 10, `${bytes} bytes are queued`);

  tcp.discardOnClose(fd);
  await once(socket.destroy(), "close");
  client.write("more");
  await once(client, "error");
  assert.equal(tcp.readQueuedBytes(findDescriptor(socket)), undefined);
});

test("a TLS socket has the descriptor of its connection", async (t) => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [socket] = (await once(server, "connection")) as [Socket];
  const fd = findDescriptor(socket);
  const secure = new TLSSocket(socket, { isServer: true });
  t.after(() => {
    server.close();
    client.destroy();
    secure.destroy();
  });
  assert.equal(findDescriptor(secure), fd);
});
