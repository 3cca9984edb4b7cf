import { unlimitedReservation } from "../../../platform/base/index.ts";
import { type CancelReason, Metadata, type ServerCall } from "../../../wire/grpc/index.ts";
import type { HeaderField } from "../../../wire/http2/index.ts";

/** A call whose client cancels when the test says so. */
export function openCall(headers: Readonly<Record<string, string>> = {}) {
  const cancels: ((reason: CancelReason) => void)[] = [];
  const overs: (() => void)[] = [];
  const aborted: unknown[] = [];
  const peer: ServerCall["peer"] = {
    remoteAddress: "127.0.0.1:1",
    localAddress: "127.0.0.1:2",
    isEncrypted: false,
    commonNames: [],
  };
  const call = {
    path: "",
    metadata: new Metadata(Object.entries(headers).map(([name, value]) => ({ name, value }) as HeaderField)),
    peer,
    memory: unlimitedReservation(),
    receivedBytes: 0,
    deadlineMs: undefined,
    isCancelled: false,
    onCancel(listener: (reason: CancelReason) => void): void {
      if (call.isCancelled) listener("client");
      else cancels.push(listener);
    },
    onOver: (listener: () => void) => void overs.push(listener),
    onClosed: (listener: () => void) => void overs.push(listener),
    abort: (error: unknown) => void aborted.push(error),
    signal: () => new AbortController().signal,
    addHeader() {},
    addTrailer() {},
    wake() {},
    /** Errors with which the handler ended the call. */
    aborted,
    giveUp(): void {
      call.isCancelled = true;
      for (const listener of cancels) listener("client");
      for (const listener of overs) listener();
    },
  };
  return call;
}
