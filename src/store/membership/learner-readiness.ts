/** Fraction of the leader's log that a learner must have before it may be promoted (etcd: readyPercent). */
const readyShare = 0.9;

/** `match`: last index known to be stored by the learner, and by the leader itself. */
export function isLearnerReady(match: { readonly learner: number; readonly leader: number }): boolean {
  return match.learner >= match.leader * readyShare;
}
