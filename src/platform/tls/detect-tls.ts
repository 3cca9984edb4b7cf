import type { Socket } from "node:net";
import type { Clock } from "../base/index.ts";
import { handshakeMaxMs } from "./limits.ts";

/** The type of a TLS handshake record (RFC 8446 section 5.1). No HTTP request begins with this byte. */
const handshakeRecord = 22;

interface Acceptors {
  readonly clock: Clock;
  readonly plain: (socket: Socket) => void;
  readonly secure: (socket: Socket) => void;
}

/** Serves a port that accepts both plaintext and TLS. It peeks at the first byte, and calls `plain` or `secure`. */
export function acceptPlainOrTls(socket: Socket, { clock, plain, secure }: Acceptors): void {
  const close = () => void socket.destroy();
  const timer = clock.after(handshakeMaxMs, close);
  const cancel = () => timer.cancel();
  socket.on("error", close).on("close", cancel);
  socket.once("data", (chunk: Buffer) => {
    cancel();
    socket.off("error", close).off("close", cancel).pause().unshift(chunk);
    if (chunk[0] === handshakeRecord) return secure(socket);
    plain(socket);
    socket.resume();
  });
}
