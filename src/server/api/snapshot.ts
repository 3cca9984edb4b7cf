// A snapshot on the wire: the file in pieces, then its SHA-256 as a separate piece. Clients save all of them.
import { createHash, type Hash } from "node:crypto";
import {
  type Clock,
  freeMemory,
  humanBytes,
  type Logger,
  type MonotonicMs,
  type Timer,
} from "../../platform/base/index.ts";
import {
  type ResponseStream,
  type ServiceMethod,
  StatusCode,
  StatusError,
  serverStreaming,
} from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ClientSnapshot, clientSnapshotsMax, type Member } from "../core/index.ts";
import { snapshotPieceBytes, snapshotStallMs, snapshotWorkBytes } from "./limits.ts";

const { SnapshotResponse } = etcdserverpb;
type Call = ResponseStream<etcdserverpb.SnapshotResponse>;

interface SnapshotDeps {
  readonly member: {
    readonly status: Pick<Member["status"], "storageVersion">;
    readonly snapshots: Pick<Member["snapshots"], "open">;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Implements Maintenance.Snapshot. If the client disconnects or stalls for `snapshotStallMs`, the snapshot is closed,
 * which releases its view of the store.
 */
export function snapshotMethod(deps: SnapshotDeps): ServiceMethod {
  const shape = services["etcdserverpb.Maintenance"].Snapshot;
  return serverStreaming(shape, async ({ withV2Store: withV2 }, call) => {
    const snapshot = deps.member.snapshots.open({ withV2 });
    if (snapshot === undefined) throw tooMany();
    call.onOver(() => snapshot.close());
    // A backup does not wait for memory: only a few run at a time, and other clients get less meanwhile.
    call.memory.charge(snapshotWorkBytes);
    try {
      await new SnapshotStreamer(call, deps).send(snapshot);
    } catch (error) {
      // A caller that has cancelled needs no error.
      if (!call.isCancelled) throw error;
    }
  });
}

class SnapshotStreamer {
  readonly #call: Call;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The file's storage version; empty until the cluster has one. */
  readonly #storageVersion: string;
  readonly #startMs: MonotonicMs;
  readonly #room: SendWindow;
  readonly #hash: Hash = createHash("sha256");

  constructor(call: Call, { member, clock, logger }: SnapshotDeps) {
    this.#storageVersion = member.status.storageVersion ?? "";
    this.#call = call;
    this.#clock = clock;
    this.#logger = logger;
    this.#startMs = clock.monotonicMs();
    this.#room = new SendWindow(call, clock);
  }

  async send(snapshot: ClientSnapshot): Promise<void> {
    const totalBytes = await snapshot.prepare();
    const facts = { "total-bytes": totalBytes, size: humanBytes(totalBytes), "storage-version": this.#storageVersion };
    this.#logger.info("sending database snapshot to client", facts);
    let leftBytes = totalBytes;
    for await (const chunk of snapshot.chunks()) {
      this.#hash.update(chunk);
      for (let at = 0; at < chunk.length; at += snapshotPieceBytes) {
        const blob = chunk.subarray(at, at + snapshotPieceBytes);
        leftBytes -= blob.length;
        this.#sendPiece(blob, leftBytes);
      }
      // The buffer is freed explicitly. Left to the garbage collector, every 16 MB would cause a pause of some ms.
      this.#call.onceWritten(() => freeMemory(chunk.buffer));
      await this.#room.waitForRoom();
      if (this.#call.isCancelled) {
        this.#logger.warn("database snapshot transfer was aborted", {
          ...facts,
          "left-bytes": leftBytes,
          took: this.#took,
        });
        return;
      }
    }
    this.#sendSum(totalBytes);
    this.#logger.info("successfully sent database snapshot to client", { ...facts, took: this.#took });
    this.#call.end();
  }

  get #took(): string {
    return `${Math.round(this.#clock.monotonicMs() - this.#startMs)}ms`;
  }

  #sendSum(totalBytes: number): void {
    const sum = this.#hash.digest();
    this.#logger.info("sending database sha256 checksum to client", {
      "total-bytes": totalBytes,
      "checksum-size": sum.length,
    });
    this.#sendPiece(sum, 0);
  }

  #sendPiece(blob: Buffer, remainingBytes: number): void {
    const head = SnapshotResponse.encode(SnapshotResponse.create({ remainingBytes, version: this.#storageVersion }));
    this.#room.sent(this.#call.sendEncoded([head, blobField(blob.length), blob]));
  }
}

/** Tag and length of the field `blob`, whose bytes follow. */
function blobField(length: number): Buffer {
  const bytes = [0x1a];
  for (; length > 0x7f; length >>>= 7) bytes.push((length & 0x7f) | 0x80);
  bytes.push(length);
  return Buffer.from(bytes);
}

/** Waits for the send queue to drain, and aborts the call if that takes longer than `snapshotStallMs`. */
class SendWindow {
  readonly #call: Call;
  readonly #clock: Clock;
  #isFull = false;
  #waiting: PromiseWithResolvers<void> | undefined;

  constructor(call: Call, clock: Clock) {
    this.#call = call;
    this.#clock = clock;
    const go = (): void => {
      this.#isFull = false;
      this.#waiting?.resolve();
    };
    call.onDrain(go);
    call.onOver(go);
  }

  sent(hasRoom: boolean): void {
    this.#isFull = !hasRoom;
  }

  /** Resolves when there is room, or the call is over. */
  async waitForRoom(): Promise<void> {
    if (!this.#isFull) return;
    this.#waiting = Promise.withResolvers<void>();
    const timer: Timer = this.#clock.after(snapshotStallMs, () => this.#call.abort(stalled()));
    await this.#waiting.promise;
    timer.cancel();
  }
}

function tooMany(): StatusError {
  return new StatusError(
    StatusCode.resourceExhausted,
    `etcdserver: too many snapshots are being sent: ${clientSnapshotsMax} at a time are allowed`,
  );
}

function stalled(): StatusError {
  return new StatusError(
    StatusCode.unavailable,
    `etcdserver: snapshot aborted: the client stalled for ${snapshotStallMs / 1_000} s`,
  );
}
