// This machine's member sends a change of the shared CA to the others. A command waits for that, so that its effect
// outlives this machine and the next command may run on another one.

import type { Settings } from "../../platform/config/index.ts";
import { AdminError } from "../error.ts";
import { findKnownMembers } from "../observe/known-members.ts";
import { getPeerTls, queryPeer } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import type { Ca } from "./ca.ts";
import { digestCaState } from "./ca-state.ts";

const timeoutMs = 10_000;

/**
 * The caller must not hold the CA's lock. Members that are down are not awaited, and get the change later.
 * @throws {AdminError} if a running member lacks the change
 */
export async function awaitShared(ca: Ca, settings: Settings): Promise<void> {
  const { members, source } = await findKnownMembers(settings);
  if (source.kind !== "member" || !source.isLocal) {
    throw new AdminError(`${settings.name} is not running: the other members get this change when it starts`);
  }
  // A member without a name has not started yet. Whatever responds at its address is the machine's former member.
  const others = members.filter(({ name }) => name !== settings.name && name !== "");
  const poll = async () => {
    const pages = await Promise.all(
      others.map(({ peerUrls }) =>
        queryPeer(getPeerTls(settings), peerUrls[0]!, "/appliance/ca").catch(() => undefined),
      ),
    );
    await ca.reread();
    const digest = digestCaState(ca.state);
    const late = others.filter((_, at) => pages[at]?.status === 200 && pages[at].text !== digest);
    if (late.length === 0) return true;
    throw new Error(`${late.map(({ name }) => name).join(", ")} has another copy; see journalctl -u etcd`);
  };
  await pollUntil({ what: "the other members to get the CA", timeoutMs, poll });
}
