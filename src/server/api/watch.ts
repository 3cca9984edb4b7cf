import { type Clock, EtcdError, type EtcdErrorKind, smallCallBytes, statusNames } from "../../platform/base/index.ts";
import type { EtcdMetrics } from "../../platform/host/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { type etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type Member, sizeOfWatcher, watchedRange } from "../core/index.ts";
import { LargeRevisionSender } from "./large-revision-sender.ts";
import { type Caller, type Method, streaming } from "./method.ts";
import { StreamRoom } from "./stream-room.ts";
import type { UserLimits } from "./user-limits/user-limits.ts";

interface WatchDeps {
  readonly clock: Clock;
  readonly metrics: EtcdMetrics;
  readonly limits?: Pick<UserLimits, "rejectionOfWatch"> | undefined;
}

/**
 * etcdserverpb.Watch. Many watchers share a stream. A slow client delays only its own stream: the hub stops pushing to
 * it, and no further requests are read until there is room again. The same happens while the memory budget has no room
 * for an event or a watcher. If that lasts, the stream ends in a way that makes its client resume.
 */
export function watchService(member: Member, { clock, metrics, limits }: WatchDeps): readonly Method[] {
  const controlSeconds = metrics.etcd_debugging_server_watch_send_loop_control_stream_duration_seconds;
  return [
    streaming(services["etcdserverpb.Watch"].Watch, (exchange, caller) => {
      const sender = new LargeRevisionSender({ kv: member.kv, responses: exchange, caller });
      const fail = (error: unknown): void => caller.abort(toResumable(error));
      /** A create request that waits for room. */
      let waiting: etcdserverpb.WatchRequest | undefined;
      const resume = (): void => {
        if (sender.isSending || room.isWaiting || caller.isCancelled) return;
        if (waiting !== undefined) serve(waiting);
        if (room.isWaiting) return;
        exchange.resume();
        stream.drained();
      };
      const room = new StreamRoom({ memory: caller.memory, clock, onReady: resume, onFailure: fail });
      const stream = member.watches.openStream({
        memory: caller.memory,
        hasRoomFor: (bytes) => bytes <= smallCallBytes || room.has(bytes),
        send(pieces) {
          const hasRoom = exchange.sendEncoded(pieces);
          if (!hasRoom) exchange.pause();
          return hasRoom;
        },
        sendLarge(large) {
          exchange.pause();
          sender.send(large).then(resume).catch(fail);
        },
      });
      const serve = (request: etcdserverpb.WatchRequest): void => {
        const { createRequest, cancelRequest, progressRequest } = request;
        const startMs = clock.monotonicMs();
        waiting = undefined;
        if (createRequest !== undefined) {
          if (!room.has(sizeOfWatcher({ key: createRequest.key, end: createRequest.rangeEnd }))) {
            waiting = request;
            exchange.pause();
            return;
          }
          const rejection =
            checkWatchPermission(createRequest, { member, caller }) ??
            formatGoError(limits?.rejectionOfWatch(caller, stream));
          if (rejection === undefined) stream.create(createRequest);
          else stream.rejectCreate(rejection);
        } else if (cancelRequest !== undefined) stream.cancel(cancelRequest.watchId);
        else if (progressRequest !== undefined) stream.requestProgress();
        controlSeconds.observe((clock.monotonicMs() - startMs) / 1_000);
      };
      exchange.sendHead();
      exchange.onMessage(serve);
      exchange.onDrain(resume);
      caller.onOver(() => stream.close());
      // A client that ends its requests keeps watching until it cancels the call.
      exchange.onEnd(() => undefined);
    }),
  ];
}

/** Clients resume a watch after Unavailable. If its revision was compacted meanwhile, they learn that then. */
function toResumable(error: unknown): unknown {
  return error instanceof EtcdError ? new StatusError(StatusCode.unavailable, error.message) : error;
}

/** Why a watch lacks permission, in the form in which grpc-go prints an error. */
function checkWatchPermission(
  request: etcdserverpb.WatchCreateRequest,
  { member, caller }: { readonly member: Member; readonly caller: Caller },
): string | undefined {
  // Rejected later, whatever the permissions.
  if (request.startRevision < 0n) return undefined;
  try {
    member.users.check(caller.who, { to: "read", ...watchedRange(request) });
    return undefined;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return `rpc error: code = ${codeNames[error.kind] ?? "Unknown"} desc = ${error.message}`;
  }
}

function formatGoError(error: StatusError | undefined): string | undefined {
  return error && `rpc error: code = ${statusNames[error.code]} desc = ${error.message}`;
}

const codeNames: Readonly<Partial<Record<EtcdErrorKind, string>>> = {
  InvalidAuthToken: "Unauthenticated",
  AuthOldRevision: "InvalidArgument",
  UserEmpty: "InvalidArgument",
  PermissionDenied: "PermissionDenied",
};
