import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { postHead, rawConnection } from "./raw-http.ts";

const mib = 1024 * 1024;

/** Sends a request of 200 MiB and checks that it is rejected. The caller closes the connection. */
export async function sendOversizedRequest(endpoint: string): Promise<Socket> {
  const { socket, until } = rawConnection(endpoint);
  const chunk = Buffer.alloc(mib, "a");
  socket.write(postHead("/v3/kv/put", `Content-Length: ${20 + 200 * mib}`));
  socket.write('{"key":"YQ","value":"');
  for (let n = 0; n < 200; n++) {
    if (!socket.write(chunk)) await new Promise((resolve) => socket.once("drain", resolve));
  }
  // The headers announced one byte less than there are before the value.
  const refused = await until(/bytes"\}/);
  assert.match(refused, /^HTTP\/1.1 429 /);
  assert.match(
    refused,
    /\{"code":8,"message":("etcdserver: request is too large: its JSON has more than 16777216 bytes"),"error":\1\}$/,
  );
  return socket;
}
