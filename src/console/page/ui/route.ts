// Keeps the open view and keys in the URL, so that links can be shared and browser history works.
import { useEffect, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { parseBytes, showBytes } from "../model/escapes.ts";

export const views = ["keys", "changes", "leases", "access", "cluster"] as const;
type View = (typeof views)[number];

export interface Target {
  readonly kind: "key" | "prefix";
  readonly bytes: ByteText;
}

export interface Route {
  readonly view: View;
  readonly target: Target | undefined;
}

export function formatRoute(view: View, target?: Target): string {
  if (target === undefined) return `#/${view}`;
  return `#/${view}/${target.kind}/${encodeURIComponent(showBytes(target.bytes))}`;
}

function parseAddress(hash: string): Route {
  const [, name, kind, encoded] = /^#\/(\w+)(?:\/(key|prefix)\/(.*))?$/.exec(hash) ?? [];
  const view = views.find((view) => view === name) ?? "keys";
  if (kind === undefined) return { view, target: undefined };
  let parsed = parseBytes("");
  try {
    parsed = parseBytes(decodeURIComponent(encoded!));
  } catch {
    // The URL is truncated or malformed.
  }
  if (parsed.kind === "invalid") return { view, target: undefined };
  return { view, target: { kind: kind as Target["kind"], bytes: parsed.bytes } };
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const update = () => setHash(location.hash);
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  return parseAddress(hash);
}

export function goTo(view: View, target?: Target): void {
  location.hash = formatRoute(view, target);
}
