import type { Namespace } from "../../../client/namespace/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb, type mvccpb } from "../../../wire/protobuf/index.ts";
import type { WatchLayer } from "../../core/index.ts";
import { Fragments } from "./fragments.ts";

const { WatchResponse } = etcdserverpb;
const tooLargeText = "etcdproxy: the events of one revision exceed the memory of this proxy";

interface LayerDeps {
  readonly namespace: Namespace;
  /** The memory limit for the events of one revision. A watch that exceeds it fails. */
  readonly revisionBytesMax: number;
}

/** Puts watches into the namespace. That needs whole events, so it requests fragments and joins them if necessary. */
export function watchLayer({ namespace, revisionBytesMax }: LayerDeps): WatchLayer {
  const show = (kv: mvccpb.KeyValue | undefined) => kv && { ...kv, key: namespace.shown(kv.key) };
  return (request, memory) => {
    let fragments: Fragments | undefined;
    const { key, rangeEnd } = namespace.watched(request);
    return {
      request: { ...request, key, rangeEnd, fragment: true },
      close: () => void fragments?.clear(),
      convert(message) {
        const response = WatchResponse.decode(message);
        if (response.fragment && !request.fragment) fragments ??= new Fragments(revisionBytesMax);
        const joined = fragments?.add(response, memory) ?? response.events;
        if (!response.fragment) fragments = undefined;
        if (joined === "too large") return new StatusError(StatusCode.resourceExhausted, tooLargeText);
        if (joined.length === 0) return undefined;
        const events = joined.map((event) => ({ ...event, kv: show(event.kv), prevKv: show(event.prevKv) }));
        return WatchResponse.encode({ ...response, events, fragment: response.fragment && request.fragment });
      },
    };
  };
}
