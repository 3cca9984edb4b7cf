// A member that raises NOSPACE because its database is full records that, as a larger quota needs a restart.
import { errorMessage, type Logger } from "../../../platform/base/index.ts";
import type { StateRecord } from "../../../store/datadir/state/index.ts";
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
  readonly record: Pick<StateRecord, "ownsAlarm" | "setOwnAlarm" | "flush">;
  readonly logger: Logger;
}

/** What this member knows about its own NOSPACE alarm. If in doubt, the alarm is not the quota's, and so it stays. */
export class QuotaAlarm {
  readonly #deps: QuotaAlarmDeps;
  #isReady = false;
  #proposals = 0;

  constructor(deps: QuotaAlarmDeps) {
    this.#deps = deps;
  }

  /** Call this when the member is ready. Until then, it may not have applied an alarm from before a crash. */
  start(): void {
    this.#isReady = true;
    this.applied();
  }

  /** Call this when the quota has rejected a request. The cause is durable before the alarm is proposed. */
  async raise(propose: () => Promise<unknown>): Promise<void> {
    this.#proposals++;
    try {
      if (!this.#hasRoom && !this.#isOwn) this.#set(true);
      await this.#deps.record.flush();
      await propose();
    } finally {
      this.#proposals--;
      this.applied();
    }
  }

  /** Call this when entries were applied. It forgets an alarm that has ended, as the next may have another cause. */
  applied(): void {
    if (!this.#isOwn || !this.#isReady || this.#proposals > 0) return;
    const { state, ownId } = this.#deps;
    if (!state.alarms.list(NOSPACE).some(({ memberId }) => memberId === ownId)) this.#set(false);
  }

  /** Undefined without an alarm: a member that lags behind it may not have applied the writes that caused it. */
  report(): QuotaReport | undefined {
    if (this.#deps.state.alarms.list(NOSPACE).length === 0) return undefined;
    return { hasRoom: this.#hasRoom, ownsAlarm: this.#isOwn };
  }

  get #isOwn(): boolean {
    return this.#deps.record.ownsAlarm("NOSPACE");
  }

  get #hasRoom(): boolean {
    const { store, quota } = this.#deps.state;
    return quota.limitBytes < 0 || store.sizeBytes <= (quota.limitBytes * disarmPercent) / 100;
  }

  #set(isOwn: boolean): void {
    const { record, logger } = this.#deps;
    record
      .setOwnAlarm("NOSPACE", isOwn)
      .catch((error: unknown) => logger.warn("failed to record the cause of an alarm", { error: errorMessage(error) }));
  }
}
