// HTTP/1.1 by hand, for what no client library sends.
import { connect, type Socket } from "node:net";

export interface RawConnection {
  readonly socket: Socket;
  /** Resolves with all that came once `pattern` is in it, or the connection is closed. */
  until(pattern: RegExp): Promise<string>;
  /** Resolves with all that came when the server has closed. */
  closed(): Promise<string>;
}

export function rawConnection(endpoint: string): RawConnection {
  const [host, port] = endpoint.split(":");
  const socket = connect({ host: host!, port: Number(port), allowHalfOpen: true });
  let text = "";
  const end = new Promise<void>((resolve) => {
    socket.once("end", resolve);
    socket.once("close", () => resolve());
  });
  socket.setEncoding("latin1").on("data", (more: string) => {
    text += more;
  });
  socket.on("error", () => undefined);
  return {
    socket,
    until: (pattern) =>
      new Promise((resolve) => {
        const check = () => {
          if (!pattern.test(text)) return;
          socket.off("data", check);
          resolve(text);
        };
        socket.on("data", check);
        void end.then(() => resolve(text));
        check();
      }),
    closed: async () => {
      await end;
      return text;
    },
  };
}

export function postHead(path: string, ...fields: readonly string[]): string {
  return [`POST ${path} HTTP/1.1`, "Host: localhost", ...fields, "", ""].join("\r\n");
}
