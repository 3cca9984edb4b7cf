import { connect, type NetConnectOpts, type Socket } from "node:net";
import type { Endpoint } from "./endpoint.ts";
import { tlsConnectOptions } from "./tls-connect.ts";
import { formatTlsError } from "./tls-errors.ts";
import type { TlsMaterial } from "./tls-files.ts";

/** The server was reached, but TLS with it failed. */
export class HandshakeError extends Error {
  override readonly name = "HandshakeError";

  constructor(cause: unknown) {
    super(formatTlsError(cause), { cause });
  }
}

/** A socket being connected. */
interface Dialling {
  /** Rejects with the system's error, or TLS's. */
  readonly connected: Promise<Socket>;
  abandon(): void;
}

/** Connects over TCP and TLS; without `tls`, over TCP only. The handshake offers only HTTP/2. */
export function dialSocket(endpoint: Endpoint, tls: TlsMaterial | undefined): Dialling {
  const to: NetConnectOpts =
    endpoint.kind === "unix" ? { path: endpoint.path } : { host: endpoint.host, port: endpoint.port, noDelay: true };
  const plain = connect(to);
  const sockets: Socket[] = [plain];
  const connected = opened(plain, "connect").then(async () => {
    if (tls === undefined) return plain;
    const secure = await startTls(plain, endpoint, tls);
    sockets.push(secure);
    return opened(secure, "secureConnect").catch((cause: unknown) => {
      throw new HandshakeError(cause);
    });
  });
  return {
    connected,
    abandon() {
      for (const socket of sockets) socket.destroy();
    },
  };
}

function opened(socket: Socket, event: "connect" | "secureConnect"): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const onError = (error: Error) => reject(error);
    const onClose = () => reject(new Error("EOF"));
    socket.on("error", onError);
    socket.on("close", onClose);
    socket.once(event, () => {
      socket.removeListener("close", onClose);
      // The error listener stays: without one, an error would crash the process.
      resolve(socket);
    });
  });
}

async function startTls(plain: Socket, endpoint: Endpoint, tls: TlsMaterial): Promise<Socket> {
  // TLS takes a millisecond to load, which plain connections save.
  const { connect: connectTls } = await import("node:tls");
  return connectTls({ socket: plain, ALPNProtocols: ["h2"], ...tlsConnectOptions(endpoint, tls) });
}
