// Puts the gate and the audit log in front of every method of the API.
import type { EtcdError } from "../../platform/base/index.ts";
import {
  type ServerCall,
  type ServerMethod,
  type ServiceMethod,
  serverStreaming,
  streaming,
  unary,
} from "../../wire/grpc/index.ts";
import type { AuditLog } from "./audit-log.ts";
import type { Gate } from "./gate.ts";

/** @param audit - undefined if the audit log is disabled; the handlers are then not wrapped for it */
export function guardMethods(methods: readonly ServiceMethod[], gate: Gate, audit?: AuditLog): readonly ServerMethod[] {
  return methods.map((method) => {
    const served = guardMethod(method, gate, audit);
    return {
      path: served.path,
      begin(stream, head, context) {
        const rejection = gate.findRejection(method, head.metadata);
        const taken = rejection === undefined ? served : rejectAfterFirstMessage(method, rejection);
        return taken.begin(stream, head, context);
      },
    };
  });
}

function guardMethod(method: ServiceMethod, gate: Gate, audit: AuditLog | undefined): ServerMethod {
  const { shape, path } = method;
  switch (method.kind) {
    case "unary": {
      const handle = (request: unknown, call: ServerCall) => {
        gate.admit(method, call);
        return method.handle(request, call);
      };
      const serve = (request: unknown, call: ServerCall) => {
        call.request = request;
        const ready = gate.whenReady(call);
        return ready === undefined ? handle(request, call) : ready.then(() => handle(request, call));
      };
      return unary(shape, audit?.wrapUnary(path, serve) ?? serve);
    }
    case "server streaming":
      return serverStreaming(shape, async (request, call) => {
        const serve = async () => {
          gate.abortOnLeaderLoss(call);
          await gate.whenReady(call);
          gate.admit(method, call);
          return method.handle(request, call);
        };
        return audit === undefined ? serve() : audit.wrapServerStream(path, serve)(request, call);
      });
    case "streaming":
      return streaming(shape, (call) => {
        gate.abortOnLeaderLoss(call);
        method.handle(audit?.wrapStream(path, call) ?? call);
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
function rejectAfterFirstMessage({ shape }: ServiceMethod, error: EtcdError): ServerMethod {
  return streaming(shape, (call) => {
    const reject = () => call.fail(error);
    call.onMessage(reject);
    call.onEnd(reject);
  });
}
