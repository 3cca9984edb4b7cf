import { type Clock, EtcdError, type EtcdErrorKind, smallCallBytes, statusNames } from "../../platform/base/index.ts";
import type { EtcdMetrics } from "../../platform/host/index.ts";
import { type ServiceMethod, StatusCode, StatusError, streaming } from "../../wire/grpc/index.ts";
import { type etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type Member, sizeOfWatcher, watchedRange } from "../core/index.ts";
import { LargeRevisionSender } from "./large-revision-sender.ts";
import { StreamAccess } from "./stream-access.ts";
import { StreamRoom } from "./stream-room.ts";
import type { UserLimits } from "./user-limits/user-limits.ts";

interface WatchDeps {
  readonly clock: Clock;
  readonly metrics: EtcdMetrics;
  readonly limits?: Pick<UserLimits, "admitWatch"> | undefined;
}

/**
 * etcdserverpb.Watch. Many watchers share a stream. A slow client delays only its own stream: the hub stops pushing to
 * it, and no further requests are read until there is room again. The same happens while the memory budget has no room
 * for an event or a watcher. If that lasts, the stream ends in a way that makes its client resume.
 */
export function watchService(member: Member, { clock, metrics, limits }: WatchDeps): readonly ServiceMethod[] {
  const controlSeconds = metrics.etcd_debugging_server_watch_send_loop_control_stream_duration_seconds;
  return [
    streaming(services["etcdserverpb.Watch"].Watch, (call) => {
      const sender = new LargeRevisionSender({ kv: member.kv, call });
      const fail = (error: unknown): void => call.abort(toResumable(error));
      /** A create request that is waiting for memory. */
      let waiting: etcdserverpb.WatchRequest | undefined;
      const resume = (): void => {
        if (sender.isSending || room.isWaiting || call.isCancelled) return;
        if (waiting !== undefined) serve(waiting);
        if (room.isWaiting) return;
        call.resume();
        stream.drained();
      };
      const room = new StreamRoom({ memory: call.memory, clock, onReady: resume, onFailure: fail });
      const stream = member.watches.openStream({
        memory: call.memory,
        hasRoomFor: (bytes) => bytes <= smallCallBytes || room.has(bytes),
        send(pieces) {
          const hasRoom = call.sendEncoded(pieces);
          if (!hasRoom) call.pause();
          return hasRoom;
        },
        sendLarge(large) {
          call.pause();
          sender.send(large).then(resume).catch(fail);
        },
      });
      const access = new StreamAccess(member, call);
      access.onChanges(() => {
        if (stream.size === 0) return;
        try {
          access.requireUser();
        } catch (error) {
          // A client that has a password logs in and resumes. The watches of any other are rejected when it tries.
          throw toResumable(error);
        }
        stream.cancelWhere(({ key, end }) => {
          const denial = access.findDenial({ to: "read", key, end });
          return denial && formatDenial(denial);
        });
      });
      const serve = (request: etcdserverpb.WatchRequest): void => {
        const { createRequest, cancelRequest, progressRequest } = request;
        const startMs = clock.monotonicMs();
        waiting = undefined;
        if (createRequest !== undefined) {
          if (!room.has(sizeOfWatcher({ key: createRequest.key, end: createRequest.rangeEnd }))) {
            waiting = request;
            call.pause();
            return;
          }
          const outcome = checkWatchPermission(createRequest, access) ?? limits?.admitWatch(call, createRequest);
          if (typeof outcome === "string") stream.rejectCreate(outcome);
          else if (outcome instanceof StatusError) stream.rejectCreate(formatGoError(outcome));
          else stream.create(createRequest, outcome);
        } else if (cancelRequest !== undefined) stream.cancel(cancelRequest.watchId);
        else if (progressRequest !== undefined) stream.requestProgress();
        controlSeconds.observe((clock.monotonicMs() - startMs) / 1_000);
      };
      call.sendHead();
      call.onMessage(serve);
      call.onDrain(resume);
      call.onOver(() => stream.close());
      // A client that ends its requests keeps watching until it cancels the call.
      call.onEnd(() => undefined);
    }),
  ];
}

/**
 * Converts an `EtcdError` to Unavailable, after which clients resume their watches. A client whose revision has been
 * compacted learns of that when it resumes.
 */
function toResumable(error: unknown): unknown {
  return error instanceof EtcdError ? new StatusError(StatusCode.unavailable, error.message) : error;
}

/** Why a new watch lacks permission. */
function checkWatchPermission(request: etcdserverpb.WatchCreateRequest, access: StreamAccess): string | undefined {
  // A negative revision is rejected later, regardless of the permissions.
  if (request.startRevision < 0n) return undefined;
  try {
    access.admit({ to: "read", ...watchedRange(request) });
    return undefined;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return formatDenial(error);
  }
}

/** The form in which grpc-go prints an error. */
function formatDenial({ kind, message }: EtcdError): string {
  return `rpc error: code = ${codeNames[kind] ?? "Unknown"} desc = ${message}`;
}

function formatGoError(error: StatusError): string {
  return `rpc error: code = ${statusNames[error.code]} desc = ${error.message}`;
}

const codeNames: Readonly<Partial<Record<EtcdErrorKind, string>>> = {
  InvalidAuthToken: "Unauthenticated",
  AuthOldRevision: "InvalidArgument",
  UserEmpty: "InvalidArgument",
  PermissionDenied: "PermissionDenied",
};
