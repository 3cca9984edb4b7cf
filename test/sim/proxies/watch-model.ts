import { isDeepStrictEqual } from "node:util";
import { etcdserverpb, mvccpb } from "../../../src/wire/protobuf/index.ts";
import type { Change } from "../../support/history/records.ts";
import type { Members } from "./members.ts";
import type { World } from "./world.ts";

type Response = etcdserverpb.WatchResponse;
const { NOPUT, NODELETE } = etcdserverpb.FilterType;

export interface ModelWatcher {
  readonly request: etcdserverpb.WatchCreateRequest;
  /** That of the cluster which has confirmed it. It must get no events of a restored one. */
  readonly history: readonly (readonly Change[] | undefined)[];
  nextRevision: number;
  /** The time of its last response. */
  servedMs: number;
  canceledMs?: number;
}

/** Checks the content and the order of one watch stream's responses against what the members have applied. */
export class WatchModel {
  readonly watchers = new Map<bigint, ModelWatcher>();
  /** The fragments of the current response. */
  readonly fragments: Response[] = [];
  readonly #members: Pick<Members, "histories">;
  readonly #world: World;
  readonly #name: string;
  /** The highest revision that the stream has been told of, by cluster ID. */
  readonly #revisions = new Map<bigint, number>();

  constructor(world: World, members: Pick<Members, "histories">, name: string) {
    this.#world = world;
    this.#members = members;
    this.#name = name;
  }

  checkOrder({ watchId, created }: Response): void {
    const isInOrder = this.fragments.length === 0 || (!created && watchId === this.fragments[0]!.watchId);
    this.#check(isInOrder, "nothing comes between fragments", `a response for watch ${watchId}`);
  }

  /** @param history - By default, the current history of the cluster that has responded. */
  onCreated(
    request: etcdserverpb.WatchCreateRequest,
    { watchId, header }: Response,
    history = this.#members.histories.get(header!.clusterId)!,
  ): void {
    const isRight = !this.watchers.has(watchId) && (request.watchId === 0n || request.watchId === watchId);
    this.#check(isRight, "a watch gets a free ID, or the requested one", `${watchId}`);
    this.watchers.set(watchId, {
      request,
      history,
      nextRevision: Number(request.startRevision) || header!.revision + 1,
      servedMs: this.#world.loop.nowMs,
    });
    this.#noteRevision(header!);
  }

  onEvents(watcher: ModelWatcher, response: Response): void {
    const { request, nextRevision } = watcher;
    const isAsRequested =
      (request.fragment || !response.fragment) && (request.prevKv || response.events.every(({ prevKv }) => !prevKv));
    this.#check(isAsRequested, "a watch gets only the options that it has requested", `watch ${response.watchId}`);
    this.fragments.push(response);
    if (response.fragment) return;
    const found = this.fragments
      .splice(0)
      .flatMap(({ events }) => events)
      .map(({ type, kv }) => ({
        revision: kv!.modRevision,
        key: kv!.key.toString("latin1"),
        value: type === mvccpb.EventType.PUT ? kv!.value.toString("latin1") : undefined,
      }));
    const { revision } = found.at(-1)!;
    const expected = listEvents(watcher, revision);
    const detail = `watch ${response.watchId} from ${nextRevision} got ${formatEvents(found)}; expected ${formatEvents(expected)}`;
    this.#check(isDeepStrictEqual(found, expected), "a watch gets each event once, in order", detail);
    watcher.nextRevision = revision + 1;
    this.#noteRevision({ ...response.header!, revision });
  }

  /** Without a watcher, the progress is that of the whole stream. */
  onProgress(header: etcdserverpb.ResponseHeader, only?: ModelWatcher): void {
    const { revision, clusterId } = header;
    const watchers = only === undefined ? [...this.watchers.values()] : [only];
    const known = only === undefined ? (this.#revisions.get(clusterId) ?? 0) : 0;
    const lowest = Math.max(known, ...watchers.map(({ nextRevision }) => nextRevision - 1));
    this.#check(revision >= lowest, "progress never goes back", `${revision} after ${lowest}`);
    for (const watcher of watchers) {
      const highest = Math.max(1, watcher.history.length - 1);
      this.#check(revision <= highest, "progress never passes the cluster", `${revision} in a cluster at ${highest}`);
      const missing = listEvents(watcher, revision);
      this.#check(missing.length === 0, "progress never runs ahead", `${revision} before ${formatEvents(missing)}`);
      watcher.nextRevision = revision + 1;
    }
    this.#noteRevision(header);
  }

  #noteRevision({ clusterId, revision }: etcdserverpb.ResponseHeader): void {
    this.#revisions.set(clusterId, Math.max(revision, this.#revisions.get(clusterId) ?? 0));
  }

  #check(holds: boolean, rule: string, detail: string): void {
    this.#world.check(holds, rule, `${this.#name}: ${detail}`);
  }
}

/** The events that a watcher has yet to get, up to this revision. */
export function listEvents({ request, history, nextRevision }: Omit<ModelWatcher, "servedMs">, lastRevision: number) {
  const [first, end] = [request.key.toString(), request.rangeEnd.toString()];
  const isWatched = ({ key, value }: Change): boolean =>
    (end === "" ? key === first : key >= first && key < end) &&
    !request.filters.includes(value === undefined ? NODELETE : NOPUT);
  return history
    .slice(nextRevision, lastRevision + 1)
    .flatMap((changes = [], n) =>
      changes.filter(isWatched).map((change) => ({ revision: nextRevision + n, ...change })),
    );
}

function formatEvents(events: readonly { revision: number; key: string }[]): string {
  return `[${events.map(({ revision, key }) => `${key}@${revision}`)}]`;
}
