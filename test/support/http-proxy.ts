import { once } from "node:events";
import { createServer, request as openRequest } from "node:http";
import { type AddressInfo, connect } from "node:net";
import type { TestContext } from "node:test";

/**
 * An HTTP proxy that records its requests.
 * @param resolve - The address of a host. With names that only the proxy knows, a direct connection cannot succeed.
 */
export async function startHttpProxy(t: TestContext, resolve = (host: string) => host) {
  const requests = new Set<string>();
  const authorizations = new Set<string | undefined>();
  const server = createServer((incoming, outgoing) => {
    const { method, headers } = incoming;
    requests.add(`${method} ${incoming.url}`);
    authorizations.add(headers["proxy-authorization"]);
    const url = new URL(incoming.url!);
    const onward = openRequest(url, { method, headers, hostname: resolve(url.hostname), agent: false }, (response) => {
      outgoing.writeHead(response.statusCode!, response.headers).flushHeaders();
      response.pipe(outgoing);
    });
    onward.on("error", () => outgoing.destroy());
    outgoing.on("close", () => onward.destroy());
    incoming.pipe(onward);
  });
  server.on("connect", (incoming, socket, head) => {
    requests.add(`CONNECT ${incoming.url}`);
    authorizations.add(incoming.headers["proxy-authorization"]);
    const [host, port] = incoming.url!.split(":");
    const onward = connect(Number(port), resolve(host!));
    socket.on("error", () => onward.destroy());
    onward.on("error", () => socket.destroy());
    onward.once("connect", () => {
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      onward.write(head);
      onward.pipe(socket).pipe(onward);
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, authorizations };
}
