import type { EtcdErrorKind, Random } from "../../../src/platform/base/index.ts";
import { decodePayload as decode, type Member, type OperationResult } from "../../../src/server/core/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { deleteOf, pairOf, putOf, rangeOf, txnOf } from "../../support/history/messages.ts";
import type { Outcome, Request } from "../../support/history/records.ts";
import { pick } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import type { VirtualLoop } from "../world/virtual-loop.ts";
import { Connection, type Response } from "./connection.ts";
import type { HistoryRecorder } from "./history-recorder.ts";

const { CompactionRequest, LeaseGrantRequest } = etcdserverpb;

/** Errors that guarantee that the request has no effect. */
const rejections: ReadonlySet<EtcdErrorKind> = new Set<EtcdErrorKind>([
  "Compacted",
  "FutureRev",
  "LeaseNotFound",
  "LeaseExist",
  "EmptyKey",
  "RequestTooLarge",
]);

export interface ClientDeps {
  readonly loop: VirtualLoop;
  readonly random: Random;
  readonly machines: readonly Machine[];
  readonly recorder: HistoryRecorder;
  /** Minimum length of values. */
  readonly valueBytesMin: number;
}

/** A client that stays with one member until a failure, and records its requests and their results. */
export class Client {
  readonly name: string;
  readonly #deps: ClientDeps;
  readonly #connection: Connection;
  #machine: Machine;
  #values = 0;

  constructor(name: string, deps: ClientDeps) {
    this.name = name;
    this.#deps = deps;
    this.#connection = new Connection(deps.loop, deps.random);
    this.#machine = pick(deps.random, deps.machines);
  }

  get random(): Random {
    return this.#deps.random;
  }

  get machine(): Machine {
    return this.#machine;
  }

  /** A value that was never written before. */
  freshValue(): string {
    return `${this.name}.${++this.#values}`.padEnd(this.#deps.valueBytesMin, ".");
  }

  changeMember(): void {
    this.#machine = pick(this.random, this.#deps.machines);
  }

  goTo(machine: Machine): void {
    this.#machine = machine;
  }

  sleep(delayMs: number): Promise<void> {
    return this.#deps.loop.sleep(delayMs);
  }

  perform(request: Request): Promise<Outcome> {
    const { recorder } = this.#deps;
    return recorder.record(this.name, request, async () => {
      const response = await this.#connection.call(this.#machine, (member) => send(member, request));
      const outcome = outcomeOf(response);
      if (response.kind !== "answered" && outcome.kind !== "refused") this.changeMember();
      if (response.kind === "refused") this.changeMember();
      return outcome;
    });
  }

  /** Runs a request that is not part of the history. */
  call<Result>(work: (member: Member) => Result | Promise<Result>): Promise<Response<Result>> {
    return this.#connection.call(this.#machine, work);
  }
}

function outcomeOf(response: Response<Outcome>): Outcome {
  switch (response.kind) {
    case "answered":
      return response.result;
    case "refused":
      return { kind: "refused", error: "connection refused" };
    case "lost":
      return { kind: "unknown", error: "no answer" };
    case "error": {
      const { kind, message } = response.error;
      return { kind: rejections.has(kind) ? "refused" : "unknown", error: message };
    }
  }
}

async function send(member: Member, request: Request): Promise<Outcome> {
  switch (request.kind) {
    case "put":
      return resultOf(await member.kv.put(putOf(request)));
    case "delete":
      return resultOf(await member.kv.deleteRange(deleteOf(request)));
    case "range":
      return resultOf(await member.kv.range(rangeOf(request)));
    case "txn": {
      const { succeeded, revision, responses } = await member.kv.txn(txnOf(request));
      const parts = responses.map(resultOf);
      const deleted = parts.reduce((sum, part) => sum + (part.deleted ?? 0), 0);
      const pairs = parts.flatMap((part) => part.pairs ?? []);
      return { kind: "ok", revision, succeeded, deleted, pairs };
    }
    case "grant": {
      const { lease: id, ttlSeconds } = request;
      const granted = await member.leases.grant(LeaseGrantRequest.create({ id, ttl: BigInt(ttlSeconds) }));
      return { kind: "ok", revision: 0, ttlSeconds: Number(granted.ttl) };
    }
    case "keepAlive":
      return { kind: "ok", revision: 0, ttlSeconds: Number(await member.leases.renew(request.lease)) };
    case "revoke":
      return { kind: "ok", revision: await member.leases.revoke(request.lease) };
    case "compact":
      await member.kv.compact(CompactionRequest.create({ revision: BigInt(request.revision) }));
      return { kind: "ok", revision: 0 };
  }
}

type Ok = Extract<Outcome, { kind: "ok" }>;

function resultOf(result: OperationResult): Ok {
  const { revision } = result;
  switch (result.kind) {
    case "put":
      return { kind: "ok", revision };
    case "deleteRange":
      return { kind: "ok", revision, deleted: result.deleted };
    case "range":
      return { kind: "ok", revision, pairs: result.payloads.map((payload) => pairOf(decode(payload))) };
    case "txn":
      return { kind: "ok", revision, succeeded: result.succeeded };
  }
}
