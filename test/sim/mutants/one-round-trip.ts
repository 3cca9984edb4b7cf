// Each of these breaks a condition of decision 0045. Most need an exact order of messages, which a script provides.
import type { Mutant } from "./mutant.ts";

const reads = "src/raft/reads.ts";
const renewals = "src/server/core/peers/streamed-renewals.ts";
const quorum = 'quorumVote(core.membership, (id) => id === core.id || id === recipient || undefined) === "won"';

const mutants: readonly Omit<Mutant, "seeds">[] = [
  {
    name: "any two voters are a quorum",
    file: reads,
    find: quorum,
    replace: "core.membership.voters.has(recipient) && recipient !== core.id",
  },
  {
    name: "two of four voters are a quorum",
    file: reads,
    find: quorum,
    replace: `(core.membership.voters.size === 4 && core.membership.voters.has(recipient) && recipient !== core.id) || ${quorum}`,
    script: "src/raft/simulation.test.ts",
  },
  {
    name: "a learner counts",
    file: reads,
    find: quorum,
    replace: `core.membership.learners.has(recipient) || ${quorum}`,
  },
  {
    name: "a removed leader counts itself",
    file: reads,
    find: quorum,
    replace: `!core.membership.voters.has(core.id) || ${quorum}`,
  },
  {
    name: "a leader's forwarded request counts as a follower's",
    file: reads,
    find: quorum,
    replace: `recipient === core.id || ${quorum}`,
  },
  {
    name: "a leader renews before its first commit",
    file: reads,
    find: " && log.matches(log.committed, term)",
    replace: "",
  },
  {
    name: "a follower accepts a read index of an older term",
    file: "src/raft/step.ts",
    find: "message.term !== 0) {",
    replace: "message.term !== 0 && message.type !== MessageType.readIndexResp) {",
  },
  {
    name: "a follower accepts a renewal of an older term",
    file: renewals,
    find: " || term < this.#deps.raft.term",
    replace: "",
  },
  {
    name: "a response has a later term than its renewal",
    file: renewals,
    find: "raft.id, term)",
    replace: "raft.id, raft.term)",
  },
  { name: "renewals reuse an ID", file: renewals, find: "++this.#lastId", replace: "this.#lastId" },
  {
    name: "IDs begin anew after a restart",
    file: renewals,
    find: "deps.random.bytes(6).readUIntBE(0, 6)",
    replace: "0",
  },
  {
    name: "any read index confirms the current reads",
    file: "src/server/core/consensus/read-barrier.ts",
    find: " || !round.contexts.some((sent) => sent.equals(context))",
    replace: "",
    script: "src/server/core/consensus/read-barrier.test.ts",
  },
];

export const oneRoundTripMutants: readonly Mutant[] = mutants.map((mutant) => ({
  script: "src/server/core/peers/one-round-trip.test.ts",
  ...mutant,
  name: `one round trip: ${mutant.name}`,
  seeds: 1,
}));
