// A client that half-closes after its request, as `nc` does, looks like one that has left until it is sent something.
// Node would close the connection at once. Upstream cancels the request and responds, mostly with status 499.
import type { IncomingMessage, Server, ServerResponse } from "node:http";

/** A half-closed connection is closed after this long without output. */
const halfClosedMs = 5_000;

/**
 * These must not outlive their client: they wait without limit, acquire something, or queue for a password check. An
 * escaped path could be any of them.
 */
const cancelledTargets =
  /\/v3\w{0,5}\/(watch|lock\/lock|election\/(campaign|observe)|auth\/authenticate|[\w/]{0,20}%)|[?&]wait=/;

const clientClosed = "HTTP/1.1 499 Client Closed Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

/** Lets a request finish after its client has half-closed the connection. Call this when its turn has come. */
export function allowHalfClose(server: Server, outgoing: ServerResponse): void {
  const { socket } = outgoing.req;
  (server as Server & { httpAllowHalfOpen: boolean }).httpAllowHalfOpen = socket.allowHalfOpen = true;
  const cancel = (): void => {
    if (socket.writable && !outgoing.headersSent) socket.write(clientClosed);
    socket.end();
  };
  const onEnd = (): void => {
    if (needsClient(outgoing.req)) cancel();
    else outgoing.setTimeout(halfClosedMs, cancel);
  };
  if (socket.readableEnded) onEnd();
  else {
    socket.on("end", onEnd);
    outgoing.on("close", () => socket.off("end", onEnd));
  }
}

function needsClient({ url = "", headers }: IncomingMessage): boolean {
  return cancelledTargets.test(url) || /^basic /i.test(headers.authorization ?? "");
}
