// Context shared by all components: the server, the user and the language.
import { createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import type { ConsoleHost } from "../../contract.ts";
import type { Gateway } from "../model/gateway.ts";
import type { Texts } from "../texts/english.ts";
import type { Formatter } from "../texts/formatter.ts";

export interface Notice {
  readonly text: string;
  readonly action?: { readonly label: string; readonly run: () => void };
}

export interface App {
  readonly gateway: Gateway;
  readonly host: ConsoleHost;
  readonly user: string | undefined;
  /** Incremented on a reconnect or a change of user, when failed requests may succeed. */
  readonly epoch: number;
  readonly t: Texts;
  readonly format: Formatter;
  readonly notify: (notice: Notice) => void;
}

export const AppContext = createContext<App | undefined>(undefined);

export function useApp(): App {
  const app = useContext(AppContext);
  if (app === undefined) throw new Error("useApp must be called inside AppContext.Provider");
  return app;
}

export interface Loaded<T> {
  /** The last result, kept while a reload is in progress. */
  readonly value: T | undefined;
  readonly error: unknown;
  readonly isLoading: boolean;
  readonly reload: () => void;
}

/** Loads on mount, when an input changes, and after a reconnect. */
export function useLoad<T>(load: (signal: AbortSignal) => Promise<T>, inputs: readonly unknown[]): Loaded<T> {
  const { epoch } = useApp();
  const [reloadCount, setReloadCount] = useState(0);
  const [state, setState] = useState<Omit<Loaded<T>, "reload">>({
    value: undefined,
    error: undefined,
    isLoading: true,
  });
  useEffect(() => {
    const reading = new AbortController();
    setState(({ value }) => ({ value, error: undefined, isLoading: true }));
    load(reading.signal).then(
      (value) => {
        if (!reading.signal.aborted) setState({ value, error: undefined, isLoading: false });
      },
      (error: unknown) => {
        if (reading.signal.aborted) return;
        setState(({ value }) => ({ value, error, isLoading: false }));
      },
    );
    return () => reading.abort();
  }, [...inputs, reloadCount, epoch]);
  return { ...state, reload: () => setReloadCount((reloadCount) => reloadCount + 1) };
}

/** A string persisted in localStorage. */
export function useStored(name: string, initial: string): [string, (value: string) => void] {
  const id = `etcd-console-${name}`;
  const [value, setValue] = useState(() => localStorage.getItem(id) ?? initial);
  const store = (value: string) => {
    localStorage.setItem(id, value);
    setValue(value);
  };
  return [value, store];
}

/** The value from the latest render, for callbacks that outlive a render. */
export function useLatest<T>(value: T): { readonly current: T } {
  const latest = useRef(value);
  latest.current = value;
  return latest;
}

/** Reloads at this interval while the tab is visible. */
export function useRefresh(reload: () => void, intervalMs: number): void {
  const latest = useLatest(reload);
  useEffect(() => {
    const timer = setInterval(() => {
      if (!document.hidden) latest.current();
    }, intervalMs);
    return () => clearInterval(timer);
  }, []);
}
