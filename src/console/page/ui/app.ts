// Context shared by all components: the server, the user and the language.
import { createContext } from "preact";
import { useContext, useRef, useState } from "preact/hooks";
import type { ConsoleHost } from "../../contract.ts";
import type { Gateway } from "../model/gateway.ts";
import type { LiveData } from "../model/live-data.ts";
import type { Texts } from "../texts/english.ts";
import type { Formatter } from "../texts/formatter.ts";

export interface Notice {
  readonly text: string;
  readonly action?: { readonly label: string; readonly run: () => void };
}

export interface App {
  /** For the user's actions. Whatever is shown comes from `useLive`, which each action refreshes. */
  readonly gateway: Gateway;
  readonly live: LiveData;
  readonly host: ConsoleHost;
  readonly user: string | undefined;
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
