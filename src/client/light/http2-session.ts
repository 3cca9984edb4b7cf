// Unary calls on one HTTP/2 connection: a queue for free streams, and grpc-go's error messages. The
// session is ready when the server's SETTINGS have arrived: the kernel accepts connections even for a suspended
// process.
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { assert } from "../../platform/base/index.ts";
import { ErrorCode, Http2ClientConnection, type Http2Limits, http2Limits } from "../../wire/http2/index.ts";
import type { ClientDeps } from "../policy/index.ts";
import { ClientError, Status } from "../policy/index.ts";
import { resetError } from "./grpc-response.ts";
import { clientLimits } from "./limits.ts";
import { formatTlsError } from "./tls-errors.ts";
import { startUnaryCall, type UnaryCallOptions, type UnaryOutcome } from "./unary-call.ts";

const limits: Http2Limits = {
  ...http2Limits,
  connectionWindowBytes: clientLimits.receiveWindowBytes,
  streamWindowBytes: clientLimits.receiveWindowBytes,
};

interface SessionOptions {
  readonly deps: ClientDeps;
  onReady(): void;
  /** No more requests can be sent. Called once; responses to earlier requests may still arrive. */
  onEnd(error: ClientError): void;
}

interface Call {
  readonly request: UnaryCallOptions;
  readonly settle: (result: Buffer | ClientError) => void;
}

function explainEarlyClose(socket: Partial<TLSSocket>): string {
  if (!socket.encrypted) return "; if this port needs TLS, use https:// and certificates, or run as root on a member";
  // The appliance cannot send an alert for a certificate that it rejects.
  const hasCertificate = socket.getX509Certificate?.() !== undefined;
  return hasCertificate ? "; if the server has rejected the client certificate, its log has the reason" : "";
}

export class Http2Session {
  readonly #options: SessionOptions;
  readonly #connection: Http2ClientConnection;
  /** Calls that wait for a free stream, in order. */
  readonly #waiting = new Set<Call>();
  /** Calls with a stream, and the functions that cancel them. */
  readonly #running = new Map<Call, () => void>();
  /** The likely cause if the server closes the connection before its first frame. */
  readonly #closeHint: string;
  #isReady = false;
  #isEnded = false;
  #receivedBytes = 0;

  constructor(socket: Duplex, options: SessionOptions) {
    const { deps } = options;
    this.#options = options;
    this.#closeHint = explainEarlyClose(socket as Partial<TLSSocket>);
    // Registered first, so that calls fail with the socket's error and not with a reset from the connection.
    socket.on("error", (error: Error) => this.#fail(this.#readError(formatTlsError(error))));
    socket.on("close", () => this.#fail(this.#readError("EOF")));
    socket.on("data", (chunk: Buffer) => {
      this.#receivedBytes += chunk.length;
    });
    this.#connection = new Http2ClientConnection(socket, {
      limits,
      clock: {
        after: (delayMs, run) => deps.after(delayMs, run),
        soon: (run) => queueMicrotask(run),
        yield: () => new Promise((resolve) => setImmediate(resolve)),
      },
      onReady: () => {
        this.#isReady = true;
        options.onReady();
      },
      onSettings: () => this.#startWaiting(),
      onLeaving: () => this.#end(goingAway),
      onProtocolError: (message) => {
        this.#fail(`${this.#isReady ? "connection error" : "error reading server preface"}: ${message}`);
      },
      onClosed() {},
    });
  }

  /** The server's SETTINGS have arrived, and it is not going away. */
  get isOpen(): boolean {
    return this.#isReady && !this.#isEnded;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** `settle` is called once, unless the call is cancelled. @returns a function that cancels the call */
  call(request: UnaryCallOptions, settle: Call["settle"]): () => void {
    assert(this.isOpen, "requests need an open connection");
    const call = { request, settle };
    this.#waiting.add(call);
    this.#startWaiting();
    return () => {
      this.#waiting.delete(call);
      this.#running.get(call)?.();
      this.#remove(call);
    };
  }

  /** Closes the connection; calls without a response fail. */
  close(): void {
    const reason = "grpc: the client connection is closing";
    this.#connection.close(reason);
    this.#fail(reason);
  }

  #readError(reason: string): string {
    if (this.#isReady) return `error reading from server: ${reason}`;
    const hint = /EOF|ECONNRESET|EPIPE/.test(reason) ? this.#closeHint : "";
    return `error reading server preface: ${reason}${hint}`;
  }

  #startWaiting(): void {
    for (const call of this.#waiting) {
      if (!this.#connection.hasFreeStream) return;
      this.#waiting.delete(call);
      const cancel = startUnaryCall(this.#connection, call.request, (outcome) => {
        if (this.#remove(call)) call.settle(this.#toResult(outcome));
      });
      this.#running.set(call, cancel);
    }
  }

  #toResult(outcome: UnaryOutcome): Buffer | ClientError {
    if (outcome.kind === "message") return outcome.message;
    if (outcome.kind !== "reset") return outcome.error;
    const isAfterGoAway = this.#isEnded && outcome.code === ErrorCode.refusedStream;
    return isAfterGoAway ? unavailable(goingAway, { isUnsent: true }) : resetError(outcome.code);
  }

  /** @returns whether the call was running */
  #remove(call: Call): boolean {
    if (!this.#running.delete(call)) return false;
    this.#startWaiting();
    return true;
  }

  /** Accepts no more calls. */
  #end(message: string): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const { settle } of waiting) settle(unavailable(message, { isUnsent: true }));
    this.#options.onEnd(unavailable(message));
  }

  /** Fails all calls and closes the socket. */
  #fail(message: string): void {
    this.#end(message);
    const running = [...this.#running.keys()];
    this.#running.clear();
    for (const { settle } of running) settle(unavailable(message));
    this.#connection.destroy(message);
  }
}

const goingAway = "server is going away";

function unavailable(message: string, facts: { isUnsent?: boolean } = {}): ClientError {
  return new ClientError({ code: Status.unavailable, message, ...facts });
}
