import { unlimitedReservation } from "../../../platform/base/index.ts";
import { anonymous } from "../../../store/auth/index.ts";
import { type CancelReason, Metadata, type ServerCall } from "../../../wire/grpc/index.ts";
import type { Caller } from "../method.ts";

/** A call as the gRPC server passes it to methods. */
export function serverCall(): ServerCall {
  const { metadata: _, ...call } = openCall();
  return {
    ...call,
    path: "",
    receivedBytes: 0,
    metadata: new Metadata([]),
    signal: () => new AbortController().signal,
    addHeader() {},
    addTrailer() {},
    wake() {},
  };
}

/** A caller that cancels when the test says so. */
export function openCall(headers: Readonly<Record<string, string>> = {}) {
  const cancels: ((reason: CancelReason) => void)[] = [];
  const overs: (() => void)[] = [];
  const aborted: unknown[] = [];
  const writes: ((revision: number) => void)[] = [];
  const peer: Caller["peer"] = {
    remoteAddress: "127.0.0.1:1",
    localAddress: "127.0.0.1:2",
    isEncrypted: false,
    commonNames: [],
  };
  const caller = {
    who: anonymous,
    metadata: { get: (name: string): string | undefined => headers[name] },
    peer,
    memory: unlimitedReservation(),
    requestBytes: 0,
    deadlineMs: undefined,
    isCancelled: false,
    onCancel: (listener: (reason: CancelReason) => void) => void cancels.push(listener),
    onOver: (listener: () => void) => void overs.push(listener),
    onClosed: (listener: () => void) => void overs.push(listener),
    abort: (error: unknown) => void aborted.push(error),
    onWrite: (listener: (revision: number) => void) => void writes.push(listener),
    recordWrite(revision: number): void {
      for (const listener of writes) listener(revision);
    },
    /** Errors with which the handler ended the call. */
    aborted,
    giveUp(): void {
      caller.isCancelled = true;
      for (const listener of cancels) listener("client");
      for (const listener of overs) listener();
    },
  };
  return caller;
}
