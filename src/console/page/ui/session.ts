// The user of this tab, and the connection that acts for that user.
import { useMemo, useState } from "preact/hooks";
import { Gateway } from "../model/gateway.ts";
import { LiveData } from "../model/live-data.ts";
import { findSession } from "../visitor-session.ts";

/** A login lasts until the browser tab is closed. */
const tokenId = "etcd-console-token";
const userId = "etcd-console-user";

export interface Session {
  readonly gateway: Gateway;
  readonly live: LiveData;
  readonly user: string | undefined;
  /** The user has cancelled the login dialog, so it no longer opens by itself. */
  readonly isLoginDeclined: boolean;
  readonly promptForLogin: () => void;
  /** Defined while the login dialog is open. */
  readonly cancelLogin: (() => void) | undefined;
  /** @throws if the server rejects the credentials */
  readonly logIn: (name: string, password: string) => Promise<void>;
  readonly logOut: () => void;
}

/** Only a new page is certain to have nothing of the last user: no draft, no result and no pending request. */
function startAfresh(): void {
  // This listener runs first, and keeps the drafts' listener from asking for a confirmation.
  addEventListener("beforeunload", (event) => event.stopImmediatePropagation(), { capture: true });
  // The view stays, but not the name of the open key.
  history.replaceState(null, "", location.pathname + location.hash.split("/", 2).join("/"));
  location.reload();
}

export function useSession(): Session {
  const [prompt, setPrompt] = useState<PromiseWithResolvers<string | undefined>>();
  const [user, setUser] = useState(sessionStorage.getItem(userId) ?? undefined);
  const [isLoginDeclined, setLoginDeclined] = useState(false);
  const { gateway, live } = useMemo(() => {
    const gateway: Gateway = new Gateway({
      page: new URL(".", location.href).href,
      fetch: (input, init) => fetch(input, init),
      findSession,
      token: sessionStorage.getItem(tokenId) ?? undefined,
      onWrite: () => live.refresh(),
      promptForLogin: () => {
        const prompt = Promise.withResolvers<string | undefined>();
        setPrompt(prompt);
        return prompt.promise.then((token) => {
          setPrompt(undefined);
          setLoginDeclined(token === undefined);
          return token;
        });
      },
    });
    const live = new LiveData(gateway, () => !document.hidden);
    document.addEventListener("visibilitychange", () => document.hidden || live.resume());
    return { gateway, live };
  }, []);
  const logIn = async (name: string, password: string): Promise<void> => {
    const token = await gateway.authenticate(name, password);
    sessionStorage.setItem(userId, name);
    sessionStorage.setItem(tokenId, token);
    if (user !== undefined && name !== user) return startAfresh();
    setUser(name);
    prompt?.resolve(token);
  };
  const logOut = (): void => {
    for (const id of [userId, tokenId]) sessionStorage.removeItem(id);
    startAfresh();
  };
  const promptForLogin = (): void => void gateway.logIn().then((isLoggedIn) => isLoggedIn && live.refresh());
  const cancelLogin = prompt && (() => prompt.resolve(undefined));
  return { gateway, live, user, isLoginDeclined, promptForLogin, cancelLogin, logIn, logOut };
}
