// Serves the methods of the API over gRPC, each behind the gate.
import type { EtcdError } from "../../platform/base/index.ts";
import { type ServerCall, type ServerMethod, serverStreaming, streaming, unary } from "../../wire/grpc/index.ts";
import type { AuditLog } from "./audit-log.ts";
import type { Gate } from "./gate.ts";
import { GrpcCaller } from "./grpc-caller.ts";
import type { Method } from "./method.ts";

/** @param audit - undefined if there is no audit log, which then costs nothing */
export function grpcMethods(methods: readonly Method[], gate: Gate, audit?: AuditLog): readonly ServerMethod[] {
  return methods.map((method) => {
    const served = grpcMethod(method, gate, audit);
    return {
      path: served.path,
      begin(stream, head, context) {
        const rejection = gate.findRejection(method.shape, head.metadata);
        const taken = rejection === undefined ? served : rejectAfterFirstMessage(method, rejection);
        return taken.begin(stream, head, context);
      },
    };
  });
}

function grpcMethod(method: Method, gate: Gate, audit: AuditLog | undefined): ServerMethod {
  const { shape } = method;
  const { path } = shape;
  switch (method.kind) {
    case "unary": {
      const callerOptions = { gate, isStreaming: false };
      const handle = (request: unknown, caller: GrpcCaller) => {
        gate.admit(shape, caller);
        return method.handle(request, caller);
      };
      const serve = (request: unknown, call: ServerCall) => {
        const caller = new GrpcCaller(call, callerOptions);
        audit?.followWrites(call, caller);
        const ready = gate.whenReady(call);
        return ready === undefined ? handle(request, caller) : ready.then(() => handle(request, caller));
      };
      return unary(shape, audit?.wrapUnary(path, serve) ?? serve);
    }
    case "server streaming":
      return serverStreaming(shape, async (request, call) => {
        const serve = async () => {
          gate.abortOnLeaderLoss(call);
          const caller = new GrpcCaller(call, { gate, isStreaming: false });
          await gate.whenReady(call);
          gate.admit(shape, caller);
          return method.handle(request, call, caller);
        };
        return audit === undefined ? serve() : audit.wrapServerStream(path, serve)(request, call);
      });
    case "streaming":
      return streaming(shape, (call) => {
        gate.abortOnLeaderLoss(call);
        const caller = new GrpcCaller(call, { gate, isStreaming: true });
        method.handle(audit?.exchange(path, call) ?? call, caller);
        const ready = gate.whenReady(call);
        if (ready === undefined) return;
        call.pause();
        ready.then(
          () => call.resume(),
          (error: unknown) => call.abort(error),
        );
      });
  }
}

/**
 * Rejects a call after the client's first message. A streaming client that is rejected earlier learns only that the
 * stream has ended ("EOF" in grpc-go), not why.
 */
function rejectAfterFirstMessage({ shape }: Method, error: EtcdError): ServerMethod {
  return streaming(shape, (call) => {
    const reject = () => call.fail(error);
    call.onMessage(reject);
    call.onEnd(reject);
  });
}
