import type { Socket } from "node:net";
import { connectTcp, parseUrlAddress } from "../../platform/address/index.ts";
import { findTunnelProxy, openTunnel } from "../../platform/dial/index.ts";
import { type Endpoint, formatAuthority } from "./endpoint.ts";
import { connectEndpointTls } from "./tls-connect.ts";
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

/** The HTTP proxy for gRPC calls to an endpoint. @throws {Error} if the environment has an invalid proxy URL */
export function findEndpointProxy(endpoint: Endpoint): URL | undefined {
  return endpoint.kind === "unix" ? undefined : findTunnelProxy(formatAuthority(endpoint), process.env);
}

/** Connects over TCP, through the environment's HTTP proxy if there is one, and with TLS if `tls` is given. */
export function dialSocket(endpoint: Endpoint, tls: TlsMaterial | undefined): Dialling {
  const sockets: Socket[] = [];
  const track = (socket: Socket): Socket => {
    sockets.push(socket);
    return socket;
  };
  const dial = async (): Promise<Socket> => {
    const proxy = findEndpointProxy(endpoint);
    const address = endpoint.kind === "unix" ? { path: endpoint.path } : { host: endpoint.host, port: endpoint.port };
    const socket = track(connectTcp({ ...(proxy === undefined ? address : parseUrlAddress(proxy)), noDelay: true }));
    const plain = await (proxy === undefined
      ? opened(socket, "connect")
      : openTunnel(proxy, formatAuthority(endpoint), { socket }));
    return tls === undefined ? plain : track(await startTls(plain, { endpoint, tls }));
  };
  return {
    connected: dial(),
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

/** The handshake offers only HTTP/2. Closing `plain` aborts it. @throws {HandshakeError} */
export async function startTls(
  plain: Socket,
  server: { readonly endpoint: Endpoint; readonly tls: TlsMaterial },
): Promise<Socket> {
  const secure = connectEndpointTls({ socket: plain, ALPNProtocols: ["h2"] }, server);
  return opened(secure, "secureConnect").catch((cause: unknown) => {
    throw new HandshakeError(cause);
  });
}
