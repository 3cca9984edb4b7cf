import { connect } from "node:tls";

interface ProbeOptions {
  readonly host: string;
  readonly port: number;
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Whether a member's port returns its version to a client with this certificate. */
export function isServed(options: ProbeOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...options, ALPNProtocols: ["http/1.1"] });
    socket.on("error", () => resolve(false));
    socket.on("close", () => resolve(false));
    socket.on("data", (response) => {
      resolve(response.includes("etcdserver"));
      socket.destroy();
    });
    socket.write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
  });
}
