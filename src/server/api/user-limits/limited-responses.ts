import { interceptStream, LargeMessage, type ResponseStream, type ServiceMethod } from "../../../wire/grpc/index.ts";
import { largeResponseBytes } from "../response-source.ts";
import { limitExceeded, type User } from "./user-load.ts";

/**
 * The expected upper size of a stream's next response. It covers a part of a range that ends with a value of the
 * default maximum size.
 */
const nextResponseBytes = 2 * 1024 * 1024;

interface LimitedStream {
  readonly user: User;
  readonly shape: ServiceMethod["shape"];
}

/**
 * Counts a stream's unread responses as bytes in flight while they exceed `largeResponseBytes`. The handler is told to
 * wait when the next response might not fit. A response that does not fit aborts the call.
 */
export function limitResponses(call: ResponseStream<unknown>, { user, shape }: LimitedStream): ResponseStream<unknown> {
  const { bytesInFlight: max = Infinity } = user.limits;
  let unreadBytes = 0;
  /** How much of `unreadBytes` is included in the user's load. It is either 0 or all of them. */
  let countedBytes = 0;
  let isDrainOwed = false;
  let isClosed = false;
  let onDrain: (() => void) | undefined;

  /** Returns what the user's bytes in flight would be if this stream had `bytes` unread bytes. */
  const loadWith = (bytes: number): number => user.load.bytesInFlight - countedBytes + countable(bytes);
  const countable = (bytes: number): number => (bytes > largeResponseBytes && !isClosed ? bytes : 0);
  const recount = (bytes: number): void => {
    user.load.bytesInFlight = loadWith(bytes);
    countedBytes = countable(bytes);
    unreadBytes = bytes;
  };
  const fits = (more: number): boolean => countable(unreadBytes + more) === 0 || loadWith(unreadBytes + more) <= max;
  const send = (bytes: number, sendIt: () => boolean): boolean => {
    if (!fits(bytes)) {
      call.abort(limitExceeded(user.name, "bytes-in-flight", max));
      return true;
    }
    recount(unreadBytes + bytes);
    const hasRoom = sendIt();
    const isNearLimit = !fits(Math.max(bytes, nextResponseBytes));
    isDrainOwed ||= isNearLimit;
    call.onceWritten(() => {
      recount(unreadBytes - bytes);
      if (unreadBytes > 0 || !isDrainOwed) return;
      isDrainOwed = false;
      onDrain?.();
    });
    return hasRoom && !isNearLimit;
  };
  call.onClosed(() => {
    isClosed = true;
    recount(0);
  });
  return interceptStream(call, {
    send: (message) => send(shape.response.size(message), () => call.send(message)),
    sendEncoded: (pieces) =>
      send(
        pieces.reduce((sum, piece) => sum + piece.length, 0),
        () => call.sendEncoded(pieces),
      ),
    sendLarge(message) {
      const { source } = message;
      if (!fits(source.length)) {
        call.abort(limitExceeded(user.name, "bytes-in-flight", max));
        source.close?.();
        return;
      }
      recount(unreadBytes + source.length);
      call.sendLarge(
        new LargeMessage({
          length: source.length,
          pull: (maxBytes) => source.pull(maxBytes),
          onReady: (wake) => source.onReady?.(wake),
          close() {
            if (!isClosed) recount(unreadBytes - source.length);
            source.close?.();
          },
        }),
      );
    },
    onDrain(listener) {
      onDrain = listener;
      call.onDrain(listener);
    },
  });
}
