// Live data in components: see model/live-data.ts.
import { useEffect, useRef, useState } from "preact/hooks";
import type { LiveQuery, LiveState, Subscription } from "../model/live-data.ts";
import { useApp, useLatest } from "./app.ts";
import { Failure } from "./widgets.tsx";

export interface Live<T> extends LiveState<T> {
  readonly reload: () => void;
}

interface LiveOptions extends Omit<LiveQuery<unknown>, "load"> {
  /** The query is loaded again at once if one of these changes. Its last result is shown meanwhile. */
  readonly inputs?: readonly unknown[];
}

export function useLive<T>(load: LiveQuery<T>["load"], { inputs = [], ...timing }: LiveOptions): Live<T> {
  const { live } = useApp();
  const [state, setState] = useState<LiveState<T>>({ value: undefined, error: undefined, staleSince: undefined });
  const latest = useLatest(load);
  const subscription = useRef<Subscription>(undefined);
  useEffect(() => {
    subscription.current = live.subscribe({ load: (...args) => latest.current(...args), ...timing }, setState);
    return () => subscription.current?.stop();
  }, [live]);
  const isFirst = useRef(true);
  useEffect(() => {
    if (!isFirst.current) subscription.current?.reload();
    isFirst.current = false;
  }, inputs);
  return { ...state, reload: () => subscription.current?.reload() };
}

/** Says that a section is loading, has failed, or is out of date. It is empty while the section is current. */
export function Freshness({ of: { value, error, staleSince, reload } }: { readonly of: Live<unknown> }) {
  const { t, format } = useApp();
  if (value === undefined && error === undefined) return <p class="faint">{t.loading}</p>;
  return (
    <>
      <Failure error={error} onRetry={reload} isRead />
      {staleSince !== undefined && <p class="stale small warning-text">{t.outOfDate(format.time(staleSince))}</p>}
    </>
  );
}
