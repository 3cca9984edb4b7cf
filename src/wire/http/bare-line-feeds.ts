// Health probes made with `echo` and `nc` end lines with a bare LF, which Go accepts and Node rejects. Node's lenient
// parser would allow request smuggling, so only the head of such a probe is rewritten. It must be the first request of
// its connection and have no body, and whatever follows it is discarded.
import type { Server } from "node:http";
import type { Duplex } from "node:stream";

/** A longer head reaches Node's parser unchanged. */
const headBytesMax = 4_096;
const probeLine = /^(GET|HEAD) (\/proxy)?\/(health|livez|readyz|metrics|version)([/?]\S*)? HTTP\/1\.[01]\r?\n/;

function classify(received: Buffer): "incomplete" | "other" | { readonly head: string } {
  const text = received.toString("latin1", 0, headBytesMax);
  const mayBeProbe = text.includes("\n")
    ? probeLine.test(text)
    : ["GET /", "HEAD "].some((start) => start.startsWith(text.slice(0, 5)));
  if (!mayBeProbe) return "other";
  const end = /\r?\n\r?\n/.exec(text);
  if (end === null) return text.length < headBytesMax ? "incomplete" : "other";
  const head = text.slice(0, end.index);
  if (!/[^\r]\n/.test(head + end[0]) || /^(content-length|transfer-encoding|upgrade)/im.test(head)) return "other";
  const lines = head.split(/\r?\n/).filter((line) => !/^(proxy-)?connection:/i.test(line));
  return { head: `${lines.join("\r\n")}\r\nConnection: close\r\n\r\n` };
}

export function acceptBareLineFeeds(server: Server): void {
  const [begin] = server.listeners("connection") as [(socket: Duplex) => void];
  server.off("connection", begin).on("connection", (socket: Duplex) => {
    const buffered: Buffer | null = socket.readableLength > 0 ? socket.read() : null;
    if (buffered !== null) socket.unshift(buffered);
    begin.call(server, socket);
    // Node parses natively as long as a socket gets no further "data" listener.
    if (buffered === null || classify(buffered) !== "other") interceptHead(socket);
  });
}

/** The server already owns the socket, so its timeout for a head applies. */
function interceptHead(socket: Duplex): void {
  const parse = socket.listeners("data").at(-1) as (chunk: Buffer) => void;
  let received = Buffer.alloc(0);
  const collect = (chunk: Buffer): void => {
    received = Buffer.concat([received, chunk]);
    const found = classify(received);
    if (found === "incomplete") return;
    socket.on("data", found === "other" ? parse : () => {}).off("data", collect);
    parse(found === "other" ? received : Buffer.from(found.head, "latin1"));
  };
  socket.on("data", collect).off("data", parse);
}
