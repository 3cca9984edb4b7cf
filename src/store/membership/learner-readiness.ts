/** Fraction of the leader's log that a learner must have before it may be promoted (etcd: readyPercent). */
const readyShare = 0.9;

/** Compares raft's match index of the learner, which is its last replicated entry, with that of the leader. */
export function isLearnerReady(match: { readonly learner: number; readonly leader: number }): boolean {
  return match.learner >= match.leader * readyShare;
}
