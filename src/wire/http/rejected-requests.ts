// Node's parser rejects some requests that Go's accepts, and responds without a body. No option makes it accept bytes
// above 127 in a target, and its lenient mode would allow request smuggling. The response therefore has the remedy.
import { maxHeaderSize, type Server, type ServerResponse, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";

interface ParseError extends NodeJS.ErrnoException {
  readonly reason?: string;
}

function explain({ code, reason }: ParseError): readonly [status: number, text: string] {
  switch (code) {
    case "HPE_INVALID_URL":
      return [
        400,
        "the URL has a character that must be percent-encoded, such as a letter outside of ASCII: write Z%C3%BCrich for Zürich, or use curl's --url-query or --data-urlencode",
      ];
    case "HPE_HEADER_OVERFLOW":
      return [431, `the URL and the headers exceed ${maxHeaderSize} bytes; send long values in the body`];
    case "HPE_CHUNK_EXTENSIONS_OVERFLOW":
      return [413, "the extensions of a chunk are too long"];
    case "ERR_HTTP_REQUEST_TIMEOUT":
      return [408, "the request's headers did not arrive in time"];
    default: {
      const isFraming = /content-length|transfer-encoding/i.test(reason ?? "");
      const remedy = isFraming ? "; send either one Content-Length or Transfer-Encoding: chunked" : "";
      return [400, `invalid HTTP/1.1 request: ${reason ?? code}${remedy}`];
    }
  }
}

export function explainRejections(server: Server): void {
  server.on("clientError", (error: ParseError, socket: Duplex & { readonly _httpMessage?: ServerResponse | null }) => {
    // As in Node's own handler, a response that has begun must not be corrupted.
    if (socket.writable && !socket._httpMessage?.headersSent) {
      const [status, text] = explain(error);
      const fields = `Content-Type: text/plain; charset=utf-8\r\nContent-Length: ${Buffer.byteLength(text) + 1}`;
      socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n${fields}\r\n\r\n${text}\n`);
    }
    socket.destroy();
  });
  server.on("checkExpectation", (incoming, outgoing) => {
    if (incoming.headers.expect === "") server.emit("request", incoming, outgoing);
    else outgoing.writeHead(417).end("the only supported value of Expect is 100-continue\n");
  });
}
