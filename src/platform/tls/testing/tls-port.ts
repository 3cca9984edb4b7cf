import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import type { TestContext } from "node:test";
import { type ConnectionOptions, connect, type TLSSocket } from "node:tls";
import type { Clock, LogFields, Logger } from "../../base/index.ts";
import { RealClock } from "../../host/index.ts";
import { type AcceptorOptions, TlsAcceptor } from "../acceptor.ts";
import { CertReloader } from "../cert-reloader.ts";
import type { TlsFiles } from "../credentials.ts";
import { protocolOptions } from "../protocol.ts";

/** Lines as `message {fields}`. */
export class LogLines implements Logger {
  readonly lines: string[] = [];
  #wake: (() => void)[] = [];

  debug(): void {}
  info = (message: string, fields?: LogFields): void => this.#add(message, fields);
  warn = (message: string, fields?: LogFields): void => this.#add(message, fields);
  error = (message: string, fields?: LogFields): void => this.#add(message, fields);

  /** Resolves with the first line that matches, now or later. */
  async matching(pattern: RegExp): Promise<string> {
    for (;;) {
      const found = this.lines.find((line) => pattern.test(line));
      if (found !== undefined) return found;
      await new Promise<void>((resolve) => this.#wake.push(resolve));
    }
  }

  #add(message: string, fields: LogFields = {}): void {
    this.lines.push(`${message} ${JSON.stringify(fields)}`);
    for (const wake of this.#wake.splice(0)) wake();
  }
}

const protocol = protocolOptions({ minVersion: "TLS1.2", maxVersion: "", cipherSuites: [] });

export async function openReloader(
  t: TestContext,
  paths: { readonly [name in keyof TlsFiles]: string },
  options: { readonly requiresClientCert?: boolean; readonly logger?: Logger; readonly clock?: Clock } = {},
): Promise<CertReloader> {
  const files = Object.entries(paths).map(([name, path]) => [name, { setting: `--${name}`, path }]);
  const reloader = await CertReloader.open({
    side: "client",
    files: Object.fromEntries(files),
    protocol,
    requiresClientCert: false,
    clock: new RealClock(),
    logger: new LogLines(),
    readFile: (path) => readFile(path),
    ...options,
  });
  t.after(() => reloader.stop());
  return reloader;
}

interface TlsPort {
  readonly port: number;
  readonly log: LogLines;
  readonly accepted: TLSSocket[];
  /** Connections that were handed to the acceptor so far. */
  connections(): number;
}

/** A port that sends `hello` to the clients that it accepts. */
export async function openTlsPort(
  t: TestContext,
  reloader: CertReloader,
  options: Partial<AcceptorOptions> = {},
): Promise<TlsPort> {
  const log = new LogLines();
  const accepted: TLSSocket[] = [];
  const acceptor = new TlsAcceptor({
    reloader,
    side: "client",
    requiresClientCert: false,
    allowed: { commonNames: [], hostnames: [] },
    protocols: ["h2", "http/1.1"],
    clock: new RealClock(),
    logger: log,
    ...options,
  });
  const listener = createServer((raw) =>
    acceptor.accept(raw, (socket) => {
      accepted.push(socket);
      socket.on("error", () => socket.destroy());
      socket.write("hello");
    }),
  );
  let connections = 0;
  listener.on("connection", () => connections++);
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  t.after(() => {
    listener.close();
    for (const socket of accepted) socket.destroy();
  });
  return { port: (listener.address() as AddressInfo).port, log, accepted, connections: () => connections };
}

/** What a client receives: `hello`, the error code, or `nothing` if the connection just ends. */
export async function readGreeting(port: number, options: ConnectionOptions): Promise<string> {
  const socket = connect({ port, host: "127.0.0.1", servername: "localhost", ...options });
  const text = await new Promise<string>((resolve) => {
    socket.on("data", (chunk) => resolve(chunk.toString()));
    socket.on("error", (error) => resolve("code" in error ? String(error.code) : error.message));
    socket.on("close", () => resolve("nothing"));
  });
  socket.destroy();
  return text;
}
