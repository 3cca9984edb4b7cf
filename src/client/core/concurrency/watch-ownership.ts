import { etcdserverpb, mvccpb, services } from "../../../wire/protobuf/index.ts";
import { ClientError } from "../../light/index.ts";
import type { Session } from "./session.ts";
import { watchUntilGap } from "./wait-for-turn.ts";

const { Range } = services["etcdserverpb.KV"];

interface Ownership {
  readonly key: string;
  /** How long before the lease may expire the owner must begin to stop. */
  readonly marginMs: number;
  /** Ends the observation. */
  readonly signal: AbortSignal;
}

/** Returns a signal that aborts when the session is lost or about to expire, or when its key is deleted. */
export function watchOwnership(session: Session, { key, marginMs, signal }: Ownership): AbortSignal {
  const lost = new AbortController();
  const checkLease = (): void => {
    const waitMs = session.leftMs() - marginMs;
    if (waitMs <= 0) {
      lost.abort();
      return;
    }
    const timer = session.client.deps.after(waitMs, () => {
      signal.removeEventListener("abort", cancel);
      checkLease();
    });
    const cancel = (): void => timer.cancel();
    signal.addEventListener("abort", cancel);
  };
  checkLease();
  waitForDelete(session, Buffer.from(key), signal).then(
    () => signal.aborted || lost.abort(),
    // A key that cannot be watched is still owned for as long as its lease is renewed.
    (error: unknown) => signal.aborted || error instanceof ClientError || lost.abort(error),
  );
  return AbortSignal.any([lost.signal, session.lost]);
}

async function waitForDelete({ client, leaseId }: Session, key: Buffer, signal: AbortSignal): Promise<void> {
  const request = etcdserverpb.RangeRequest.create({ key });
  while (!signal.aborted) {
    const { header, kvs } = await client.unary(Range, request, { signal, outlastsOutages: true });
    if (kvs[0]?.lease !== leaseId) return;
    for await (const { events } of watchUntilGap(client, { key, startRevision: (header?.revision ?? 0) + 1, signal })) {
      if (events.some(({ type }) => type === mvccpb.EventType.DELETE)) return;
    }
  }
}
