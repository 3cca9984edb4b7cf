// The session of `etcdctl console`. All tabs share it, and only pages of the same origin can read it.
import { sessionParameter } from "../contract.ts";

/** Several consoles may be served below different paths of one origin. */
const storageId = `etcd-console-session ${new URL(".", location.href).pathname}`;

/** A login redirects to the page with the session in the fragment. This moves it out of the address bar. */
export function takeSession(): void {
  const session = new URLSearchParams(location.hash.slice(1)).get(sessionParameter);
  if (session === null || !/^[\w-]+$/.test(session)) return;
  localStorage.setItem(storageId, session);
  history.replaceState(null, "", location.pathname);
}

export function findSession(): string | undefined {
  return localStorage.getItem(storageId) ?? undefined;
}
