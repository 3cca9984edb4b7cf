// An alarm has no cause, and its format is upstream's. So a member that raises NOSPACE because its database is full
// records that in the marker file QUOTA-ALARM, which outlasts the restart that a larger quota needs.
import { errorMessage, type Logger, type MarkerFile, SerialQueue } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { QuotaReport } from "../../peer/index.ts";
import type { LiveState } from "../state-machine/live-state.ts";

const { NOSPACE } = etcdserverpb.AlarmType;

/**
 * An alarm ends by itself only if it was raised above this share of the quota, and only at or below it. So it cannot
 * flap, even if a single request is larger than the room that is left.
 */
export const disarmPercent = 75;

interface QuotaAlarmDeps {
  readonly ownId: bigint;
  readonly state: {
    readonly alarms: Pick<LiveState["alarms"], "list">;
    readonly store: { readonly sizeBytes: number };
    readonly quota: { readonly limitBytes: number };
  };
  readonly marker: Pick<MarkerFile<true>, "exists" | "write" | "remove">;
  readonly logger: Logger;
}

/** What this member knows about its own NOSPACE alarm. If in doubt, the alarm is not the quota's, and so it stays. */
export class QuotaAlarm {
  readonly #deps: QuotaAlarmDeps;
  readonly #writes = new SerialQueue();
  #isOwn: boolean;
  #proposals = 0;

  private constructor(deps: QuotaAlarmDeps, isOwn: boolean) {
    this.#deps = deps;
    this.#isOwn = isOwn;
  }

  static async load(deps: QuotaAlarmDeps): Promise<QuotaAlarm> {
    return new QuotaAlarm(deps, await deps.marker.exists());
  }

  /** Call this when the quota has rejected a request, with the proposal of this member's alarm. */
  async raising(proposal: Promise<unknown>): Promise<void> {
    if (!this.#hasRoom) this.#set(true);
    this.#proposals++;
    await proposal.finally(() => {
      this.#proposals--;
      this.applied();
    });
  }

  /** Call this when entries were applied. It forgets an alarm that has ended, as the next may have another cause. */
  applied(): void {
    if (!this.#isOwn || this.#proposals > 0) return;
    const { state, ownId } = this.#deps;
    if (!state.alarms.list(NOSPACE).some(({ memberId }) => memberId === ownId)) this.#set(false);
  }

  /** Undefined without an alarm: a member that lags behind it may not have applied the writes that caused it. */
  report(): QuotaReport | undefined {
    if (this.#deps.state.alarms.list(NOSPACE).length === 0) return undefined;
    return { hasRoom: this.#hasRoom, ownsAlarm: this.#isOwn };
  }

  /** Resolves when the marker file is up to date. */
  flush(): Promise<void> {
    return this.#writes.run(async () => undefined);
  }

  get #hasRoom(): boolean {
    const { store, quota } = this.#deps.state;
    return quota.limitBytes < 0 || store.sizeBytes <= (quota.limitBytes * disarmPercent) / 100;
  }

  #set(isOwn: boolean): void {
    if (isOwn === this.#isOwn) return;
    this.#isOwn = isOwn;
    const { marker, logger } = this.#deps;
    this.#writes
      .run(() => (isOwn ? marker.write(true) : marker.remove()))
      .catch((error: unknown) => logger.warn("failed to record the cause of an alarm", { error: errorMessage(error) }));
  }
}
