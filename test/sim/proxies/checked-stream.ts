import { type ClientError, type Metadata, Status } from "../../../src/client/light/index.ts";
import { etcdErrors } from "../../../src/platform/base/index.ts";
import { streamLimits } from "../../../src/proxy/core/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Accounts, Login } from "./accounts.ts";
import type { RawCall, SimulatedConnection } from "./connection.ts";
import type { Members } from "./members.ts";
import { progressNotifyMs } from "./plan.ts";
import type { Route } from "./route.ts";
import { listEvents, type ModelWatcher, WatchModel } from "./watch-model.ts";
import type { World } from "./world.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { WatchCancelRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;
type Response = etcdserverpb.WatchResponse;

export interface WatchContext {
  readonly route: Route;
  readonly members: Members;
  readonly accounts: Accounts;
}

interface StreamOptions extends WatchContext {
  readonly name: string;
  readonly login: Login;
  readonly requiresLeader?: boolean;
}

/** A watch stream that checks whether its responses come in time, and whether each rejection or end has a cause. */
export class CheckedStream {
  readonly model: WatchModel;
  readonly creating: {
    request: etcdserverpb.WatchCreateRequest;
    mustBeRejected: boolean;
    sentMs: number;
    canceledMs?: number;
  }[] = [];
  isOpen = true;
  readonly #world: World;
  readonly #options: StreamOptions;
  readonly #call: RawCall<etcdserverpb.WatchRequest>;
  /** The watchers whose last response was too large for a proxy to read its revisions. */
  readonly #afterLarge = new Set<bigint>();
  /** Since when a watcher has had events outstanding. */
  readonly #dueSinceMs = new WeakMap<ModelWatcher, number>();
  #progressDueMs = Infinity;
  /** Since when the client has been reading without a pause. */
  #readingSinceMs = 0;
  #hasPaused = false;
  #hasResponse = false;

  constructor(connection: SimulatedConnection, options: StreamOptions) {
    const { route, members, name, login, requiresLeader } = options;
    const leader: Metadata = requiresLeader ? [["hasleader", "true"]] : [];
    this.#world = route.world;
    this.#options = options;
    this.model = new WatchModel(route.world, members, name);
    this.#call = connection.call(Watch, [...login.metadata, ...leader], {
      onResponse: (response, bytes) => this.#onResponse(response, bytes),
      onEnd: (error, { isInsideMessage }) => this.isOpen && this.#onEnd(error!, isInsideMessage),
    });
  }

  create(fields: Partial<etcdserverpb.WatchCreateRequest>): void {
    const { accounts, login } = this.#options;
    const request = WatchCreateRequest.create(fields);
    this.creating.push({ request, mustBeRejected: accounts.mustBeRejected(login), sentMs: this.#nowMs });
    this.#log(`creates ${request.key} from ${request.startRevision}`);
    this.#call.send(WatchRequest.create({ createRequest: request }));
  }

  cancel(watchId: bigint): void {
    const watcher = this.model.watchers.get(watchId);
    if (watcher === undefined || watcher.canceledMs !== undefined) return;
    watcher.canceledMs = this.#nowMs;
    // If a restore ends this watch first, the request applies to the one that is being created with its ID.
    for (const one of this.creating)
      if (watchId !== 0n && one.request.watchId === watchId) one.canceledMs = this.#nowMs;
    this.#log(`cancels ${watchId}`);
    this.#call.send(WatchRequest.create({ cancelRequest: WatchCancelRequest.create({ watchId }) }));
  }

  requestProgress(): void {
    this.#progressDueMs = Math.min(this.#progressDueMs, this.#nowMs);
    this.#log("requests progress");
    this.#call.send(WatchRequest.create({ progressRequest: WatchProgressRequest.create() }));
  }

  setPaused(isPaused: boolean): void {
    this.#hasPaused ||= isPaused;
    this.#readingSinceMs = isPaused ? Infinity : Math.min(this.#readingSinceMs, this.#nowMs);
    this.#call.setPaused(isPaused);
  }

  /** Without `cancels`, the caller closes the connection. */
  close({ cancels }: { readonly cancels: boolean }): void {
    this.isOpen = false;
    if (cancels) this.#call.cancel();
  }

  /** Call this often. */
  checkDelays(): void {
    const world = this.#world;
    const { members, name } = this.#options;
    const check = (what: string, dueMs = Infinity): void =>
      world.check(
        !world.isOverdue(Math.max(dueMs, this.#readingSinceMs)),
        "service within 5 s",
        `${name} waits for ${what}`,
      );
    for (const [id, watcher] of this.model.watchers) {
      const { request, canceledMs, history } = watcher;
      // A member reports no progress until it has reached the start of a watch.
      if (request.startRevision > members.revision) {
        watcher.servedMs = this.#nowMs;
        if (this.#progressDueMs < Infinity) this.#progressDueMs = this.#nowMs;
      }
      const isStale = history !== [...members.histories.values()].at(-1);
      const isDue = isStale || listEvents(watcher, members.revision).length > 0;
      if (isDue) check(`the events of watch ${id}`, this.#dueSinceMs.getOrInsert(watcher, this.#nowMs));
      check(`the cancellation of watch ${id}`, canceledMs);
      if (request.progressNotify) check(`a notification for watch ${id}`, watcher.servedMs + 2 * progressNotifyMs);
    }
    check("a confirmation", this.creating[0]?.sentMs);
    check("progress", this.#progressDueMs);
  }

  get #nowMs(): number {
    return this.#world.loop.nowMs;
  }

  #onResponse(response: Response, bytes: number): void {
    const { watchId, header, created, canceled, fragment, events, cancelReason, compactRevision } = response;
    const kind = `${created ? "created " : ""}${canceled ? `canceled ${cancelReason || compactRevision} ` : ""}${fragment ? "fragment " : ""}`;
    this.#log(`gets ${kind}${watchId} at ${header?.revision} with ${events.length} events`);
    const watcher = this.model.watchers.get(watchId);
    this.#hasResponse = true;
    this.model.checkOrder(response);
    if (bytes > streamLimits.watchResponseBytesMax) this.#afterLarge.add(watchId);
    else this.#afterLarge.delete(watchId);
    if (created) this.#onCreated(response);
    else if (watchId === -1n) {
      this.#countFailover("a progress request", this.#progressDueMs);
      this.#progressDueMs = Infinity;
      this.model.onProgress(header!);
    } else if (watcher === undefined) this.#check(canceled, "responses are for open watches", `${watchId}`);
    else if (canceled) this.#onCanceled(watcher, response);
    else {
      watcher.servedMs = this.#nowMs;
      this.#dueSinceMs.delete(watcher);
      if (events.length > 0) this.model.onEvents(watcher, response);
      else this.model.onProgress(header!, watcher);
    }
  }

  #onCreated(response: Response): void {
    const { accounts, login } = this.#options;
    const { request, mustBeRejected, sentMs, canceledMs } = this.creating.shift()!;
    const { canceled, cancelReason } = response;
    this.#countFailover("a creation", sentMs);
    if (canceled) {
      const isDuplicate = request.watchId !== 0n && cancelReason === etcdErrors.WatcherDuplicateId.message;
      const isValid = !isDuplicate && !accounts.mayBeRejected(login);
      const isUnknown = cancelReason.endsWith(etcdErrors.InvalidAuthToken.message);
      const isExcused = !isValid || this.#world.allows("a member that lags rejects a new token", isUnknown);
      this.#check(isExcused, "a valid watch is accepted", cancelReason);
      if (mustBeRejected && login.user === "revoked") this.#count("watch rejected after a revocation");
    } else {
      // A restore may have brought the permission back since the request.
      const isPermitted = !mustBeRejected || !accounts.mustBeRejected(login);
      this.#check(isPermitted, "a client gets only what its identity may", `user "${login.user}" has a watch`);
      this.model.onCreated(request, response);
      if (canceledMs !== undefined) this.model.watchers.get(response.watchId)!.canceledMs = canceledMs;
    }
  }

  #onCanceled(watcher: ModelWatcher, { watchId, compactRevision, cancelReason }: Response): void {
    const world = this.#world;
    const { request, nextRevision, canceledMs, history } = watcher;
    this.model.watchers.delete(watchId);
    this.model.fragments.length = 0;
    if (cancelReason.endsWith(etcdErrors.PermissionDenied.message)) {
      const { accounts, login } = this.#options;
      this.#check(accounts.mayBeRevoked(login), "a permitted watch continues", `${watchId}`);
    } else if (compactRevision === 0) {
      this.#check(canceledMs !== undefined, "only its client cancels a watch", `${watchId}: ${cancelReason}`);
      this.#countFailover("a cancellation", canceledMs!);
    } else if (this.#options.members.histories.size > 1) {
      if (history !== [...this.#options.members.histories.values()].at(-1)) this.#count("watch ended by a restore");
    } else {
      const { route, name } = this.#options;
      // A member may not have begun a replay that finds no events.
      const isAtOldStart = nextRevision === Number(request.startRevision) && nextRevision < compactRevision;
      const mayLag = request.startRevision > 0n || this.#hasPaused || world.has("large values") || !world.isCalm;
      const isBehind = isAtOldStart || (mayLag && listEvents(watcher, compactRevision).length > 0);
      const isExcused =
        world.allows("a watch that is behind is compacted", isBehind) ||
        (route.name === "direct"
          ? world.allows("its own member has failed")
          : world.allows("No member is available") || world.allows("A resumed watch is compacted"));
      const detail = `${name}: watch ${watchId} at ${nextRevision} is compacted`;
      route.checkSurvival(compactRevision >= nextRevision && isExcused, detail);
      this.#count("watch compacted");
    }
  }

  #onEnd(error: ClientError, isInsideMessage: boolean): void {
    const { route, name } = this.#options;
    this.isOpen = false;
    this.#log(`ends: ${error.message}`);
    const isExcused = route.isLeaderLoss(error, this.#hasResponse) || this.#mayEnd(error, isInsideMessage);
    route.checkSurvival(isExcused, `${name} ends: ${error.message}`);
  }

  #mayEnd({ code }: ClientError, isInsideMessage: boolean): boolean {
    const world = this.#world;
    const { route, accounts, login } = this.#options;
    const isInsideFragments = this.model.fragments.length > 0;
    const isInside = isInsideFragments || isInsideMessage || this.#afterLarge.size > 0;
    // A member ends a stream if a compaction overtakes the large response that it is sending to a slow client.
    if (world.allows("a watch that is behind is compacted", isInside && this.#hasPaused)) return true;
    if (route.name === "direct") return world.allows("its own member has failed");
    if (world.allows("No member is available")) return true;
    if (world.allows("A stream ends for lack of memory", this.#hasPaused)) return true;
    if (code !== Status.unavailable) return false;
    if (!world.allows("A stream ends inside a response", isInside))
      return world.allows("A resumed watch is rejected", accounts.mayBeRejected(login));
    this.#count(`failover inside a ${isInsideFragments ? "fragmented" : "large"} response`);
    return true;
  }

  /** A response that a member's failure has delayed, but that arrives during it, comes from another member. */
  #countFailover(what: string, sentMs: number): void {
    const isDelayed = this.#nowMs - Math.max(sentMs, this.#readingSinceMs) > 1_000;
    if (isDelayed && this.#options.members.faulty?.running?.incarnation.isHeld)
      this.#count(`failover with ${what} pending`);
  }

  #count(state: string): void {
    if (this.#options.route.name !== "direct") this.#world.count(state);
  }

  #check(holds: boolean, rule: string, detail: string): void {
    this.#world.check(holds, rule, `${this.#options.name}: ${detail}`);
  }

  #log(line: string): void {
    this.#world.trace.add(`${this.#options.name} ${line}`);
  }
}
