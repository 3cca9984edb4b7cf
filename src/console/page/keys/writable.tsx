// Shows an action on keys only to a user whose roles allow it. The server still decides.
import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";
import { type ByteText, noBytes } from "../model/bytes.ts";
import { createPrefixNode } from "../model/children.ts";
import type { Gateway } from "../model/gateway.ts";
import type { KeyRange } from "../model/kv.ts";
import { checkPermission } from "../model/permissions.ts";
import { type Accounts, isAuthEnabled, readOwnAccount } from "../model/users.ts";
import { useApp } from "../ui/app.ts";
import { useLive } from "../ui/live.tsx";

export const allKeys: KeyRange = createPrefixNode(noBytes).range;

/** Undefined if the user's roles are unknown or do not apply, as without authentication. */
const OwnAccount = createContext<Accounts | undefined>(undefined);

export function WithOwnAccount({ children }: { readonly children: ComponentChildren }) {
  const { user, host } = useApp();
  const load = async (gateway: Gateway, previous: Accounts | undefined): Promise<Accounts | undefined> => {
    if (user === undefined) return undefined;
    // etcdctl may have a user although authentication is disabled. A check that may be denied is not repeated.
    const applies =
      host.needsLogin || (host.user !== undefined && (previous !== undefined || (await isAuthEnabled(gateway))));
    return applies ? readOwnAccount(gateway, user) : undefined;
  };
  const { value } = useLive<Accounts | undefined>(load, { everyMs: 30_000 });
  return <OwnAccount.Provider value={value}>{children}</OwnAccount.Provider>;
}

interface IfWritableProps {
  readonly range: KeyRange;
  /** It suffices that some key of the range may be written. */
  readonly isPartEnough?: boolean;
  readonly children: ComponentChildren;
}

export function IfWritable({ range, isPartEnough = false, children }: IfWritableProps) {
  const accounts = useContext(OwnAccount);
  // No key is empty, so a permission for all keys begins at "\0".
  const decision =
    accounts &&
    checkPermission(
      { user: accounts.users[0]!.name, access: "write", range: { ...range, key: range.key || ("\0" as ByteText) } },
      accounts,
    );
  const isDenied = decision?.kind === "denied" && !(isPartEnough && decision.grants.length > 0);
  return isDenied ? null : children;
}
