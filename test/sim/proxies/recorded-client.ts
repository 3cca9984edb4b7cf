import { ClientError, Status } from "../../../src/client/light/index.ts";
import { asCall, failureOf } from "../../support/history/recorded-call.ts";
import type { Outcome, Request } from "../../support/history/records.ts";
import { Client } from "../cluster/client.ts";
import type { HistoryRecorder } from "../cluster/history-recorder.ts";
import type { Members } from "./members.ts";
import type { Route } from "./route.ts";

const options = { timeoutMs: 9_000 };

/** Runs the programs of the cluster simulation through the real client. */
export class RecordedClient extends Client {
  readonly #route: Route;
  readonly #recorder: HistoryRecorder;

  constructor(name: string, route: Route, { members, recorder }: { members: Members; recorder: HistoryRecorder }) {
    const { loop, random } = route.world;
    super(`${route.name}-${name}`, { loop, random, recorder, machines: members.machines, valueBytesMin: 0 });
    this.#route = route;
    this.#recorder = recorder;
  }

  /** A request costs more here, so there are fewer. */
  override async sleep(delayMs: number): Promise<void> {
    const { world } = this.#route;
    await world.pause(delayMs, delayMs + 400);
    await world.until(() => !world.isIdle);
  }

  override perform(request: Request): Promise<Outcome> {
    if (request.kind === "compact") this.#route.world.record("compaction");
    return this.#recorder.record(this.name, request, () =>
      this.#send(request).catch((error: unknown): Outcome => {
        if (!(error instanceof ClientError)) throw error;
        if (request.kind === "keepAlive" && error.code === Status.notFound)
          return { kind: "ok", revision: 0, ttlSeconds: 0 };
        // The client repeats these, so an earlier attempt may have succeeded.
        if (request.kind === "grant" || request.kind === "revoke") return { kind: "unknown", error: error.message };
        return failureOf({ code: error.code, details: error.message });
      }),
    );
  }

  async #send(request: Request): Promise<Outcome> {
    const { client } = this.#route;
    if (request.kind !== "keepAlive") {
      return asCall(request, {
        visit: ({ method, message, outcome }) => client.unary(method, message, options).then(outcome),
      });
    }
    return { kind: "ok", revision: 0, ttlSeconds: Number((await client.keepAliveOnce(request.lease, options)).ttl) };
  }
}
