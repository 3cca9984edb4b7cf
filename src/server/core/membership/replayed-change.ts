import type { ConfigurationChange, MembershipStore } from "../../../store/membership/index.ts";

/** Facts about an entry that is applied again although the store already contains it. */
interface ReplayView {
  /** The members in the store, which may be newer than the entry. */
  readonly membership: Pick<MembershipStore, "member" | "isRemoved">;
  /** Learners in the configuration just before the entry. */
  readonly learners: readonly bigint[];
}

/**
 * Returns true if a replayed change was accepted the first time, and false if it was rejected. The raft node must
 * arrive at the same configuration again. Identifiers are used once, so an added member either is still a member or was
 * removed.
 */
export function wasMade(change: ConfigurationChange, { membership, learners }: ReplayView): boolean {
  switch (change.kind) {
    case "add": {
      const { id } = change.member;
      return membership.member(id) !== undefined || membership.isRemoved(id);
    }
    case "promote":
      return learners.includes(change.id);
    case "remove":
      return membership.isRemoved(change.id);
    case "update":
      return true;
  }
}
