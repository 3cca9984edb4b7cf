import type { ClientDeps } from "../policy/index.ts";
import { type CallLimit, ClientError, Status } from "../policy/index.ts";
import { formatDialError } from "./dial-errors.ts";
import { dialSocket } from "./dial-socket.ts";
import type { Endpoint } from "./endpoint.ts";
import { Http2Session } from "./http2-session.ts";
import type { TlsMaterial } from "./tls-files.ts";

interface SessionPlan {
  readonly endpoint: Endpoint;
  readonly tls: TlsMaterial | undefined;
  readonly timeoutMs: number;
  readonly deps: ClientDeps;
}

/** Dials, and waits for the server's SETTINGS. @throws {ClientError} UNAVAILABLE, or the error of the limit */
export async function dialSession(plan: SessionPlan, limit: CallLimit): Promise<Http2Session> {
  const { endpoint, tls, timeoutMs, deps } = plan;
  const dialling = dialSocket(endpoint, tls);
  const session = new Promise<Http2Session>((resolve, reject) => {
    const fail = (error: Error) => {
      timer.cancel();
      reject(error);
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
        const opened = new Http2Session(socket, { deps, ...events });
      },
      (error: unknown) => fail(unavailable(formatDialError(endpoint, error))),
    );
  });
  try {
    return await limit.race(session);
  } catch (error) {
    dialling.abandon();
    throw error;
  }
}

function unavailable(message: string): ClientError {
  return new ClientError({ code: Status.unavailable, message, isUnsent: true });
}
