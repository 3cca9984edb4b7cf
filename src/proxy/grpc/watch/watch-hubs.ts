import type { Namespace } from "../../../client/namespace/index.ts";
import type { mvccpb } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../cluster/credentials.ts";
import { type HubDeps, WatchHub } from "./watch-hub.ts";

type Event = mvccpb.Event;

/** Keeps one hub per set of credentials, because the cluster checks watch permissions per user. */
export class WatchHubs {
  readonly #deps: HubDeps;
  readonly #hubs = new Map<string, WatchHub>();

  constructor(deps: Omit<HubDeps, "shown"> & { readonly namespace: Namespace }) {
    const { namespace } = deps;
    const shownKey = (kv: Event["kv"]) => kv && { ...kv, key: namespace.shown(kv.key) };
    const shown = (events: readonly Event[]): readonly Event[] =>
      namespace.isWhole
        ? events
        : events.map((event) => ({ ...event, kv: shownKey(event.kv), prevKv: shownKey(event.prevKv) }));
    this.#deps = { ...deps, shown };
  }

  /** Creates a hub that is not shared. */
  isolated(caller: Caller): WatchHub {
    return new WatchHub(caller, this.#deps, () => undefined);
  }

  of(caller: Caller): WatchHub {
    const key = `${caller.requiresLeader} ${caller.key}`;
    const known = this.#hubs.get(key);
    if (known !== undefined) return known;
    const hub = new WatchHub(caller, this.#deps, () => {
      if (this.#hubs.get(key) === hub) this.#hubs.delete(key);
    });
    this.#hubs.set(key, hub);
    return hub;
  }
}
