import { ClientError } from "./client-error.ts";
import type { ClientDeps } from "./deps.ts";
import { formatDialError } from "./dial-errors.ts";
import { dialSocket } from "./dial-socket.ts";
import type { Endpoint } from "./endpoint.ts";
import { Http2Session, type Keepalive } from "./http2-session.ts";
import { Status } from "./status.ts";
import type { TlsMaterial } from "./tls-files.ts";

export interface SessionPlan {
  readonly endpoint: Endpoint;
  readonly tls: TlsMaterial | undefined;
  readonly timeoutMs: number;
  readonly deps: ClientDeps;
  readonly keepalive?: Keepalive | undefined;
  readonly streamWindowBytes?: number | undefined;
}

/** A session being opened. */
interface Opening {
  /** @throws {ClientError} UNAVAILABLE */
  readonly session: Promise<Http2Session>;
  abandon(): void;
}

/** Dials, and waits for the server's SETTINGS. */
export function dialSession({ endpoint, tls, timeoutMs, deps, keepalive, streamWindowBytes }: SessionPlan): Opening {
  const dialling = dialSocket(endpoint, tls);
  const session = new Promise<Http2Session>((resolve, reject) => {
    const fail = (error: Error) => {
      timer.cancel();
      reject(error);
      dialling.abandon();
    };
    const timer = deps.after(timeoutMs, () => fail(unavailable(formatDialError(endpoint, new Error("i/o timeout")))));
    dialling.connected.then(
      (socket) => {
        const events = {
          onReady() {
            timer.cancel();
            resolve(opened);
          },
          onEnd(error: ClientError) {
            timer.cancel();
            reject(error);
          },
        };
        const opened = new Http2Session(socket, { deps, keepalive, streamWindowBytes, ...events });
      },
      (error: unknown) => fail(unavailable(formatDialError(endpoint, error))),
    );
  });
  return { session, abandon: () => dialling.abandon() };
}

function unavailable(message: string): ClientError {
  return new ClientError({ code: Status.unavailable, message, isUnsent: true });
}
