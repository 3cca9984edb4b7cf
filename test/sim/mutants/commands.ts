import type { Mutant } from "./mutant.ts";

type Row = readonly [scenario: string, name: string, file: string, find: string, replace: string];

const rows: readonly Row[] = [
  [
    "remove",
    "live members are removed before dead ones",
    "remove.ts",
    "Number(isUp(a)) - Number(isUp(b))",
    "Number(isUp(b)) - Number(isUp(a))",
  ],
  [
    "remove",
    "a voter is removed without a new health check",
    "actions/remove-member.ts",
    "access.waitUntilHealthy(initialCheckMs, ({ isLearner }) => isLearner)",
    "access.members()",
  ],
  [
    "refusals",
    "a member that only the leader reaches is planned as dead",
    "replace.ts",
    "!known(seen.alive).includes(dead)",
    "true",
  ],
  ["replace", "the removed member is not noted", "replace.ts", "text: dead?.id.toString(16)", "text: undefined"],
  [
    "fail-before-lock",
    "a member restarts without a new health check",
    "actions/restart-member.ts",
    "const members = await access.waitUntilHealthy(timeoutMs);",
    "const members = await access.members();",
  ],
  [
    "recover",
    "a survivor that is behind continues the cluster",
    "recover.ts",
    "if (most === undefined) return;",
    "return;",
  ],
  ["grow", "a new member votes at once", "add-member.ts", "isLearner: true", "isLearner: false"],
  ["grow", "a lost response fails the addition", "add-member.ts", "if (added !== undefined) return added.id;", ""],
  [
    "move",
    "a rollback undoes a move that the cluster has recorded",
    "actions/move-member.ts",
    "isRecorded = true;",
    "",
  ],
  [
    "enable-tls",
    "this machine's member restarts without a new health check",
    "actions/own-tls.ts",
    "await access.waitUntilHealthy(options.waitMs);\n      await run(reporter);",
    "await run(reporter);",
  ],
  [
    "refusals",
    "a recovery resumes although the quorum has returned",
    "recover.ts",
    "!members.some(({ name }) => removed.includes(name))",
    "true",
  ],
  [
    "refusals",
    "a member that has come back is removed as dead",
    "actions/remove-member.ts",
    "if (found === undefined) return;",
    "return;",
  ],
  [
    "grow",
    "a change goes to an endpoint of another cluster",
    "cluster-access.ts",
    "await this.#send(caller, MemberList, MemberList.request.create());",
    "",
  ],
  [
    "grow",
    "a learner that rejects the login counts as down",
    "cluster-access.ts",
    "error instanceof ClientError && error.isFromLearner",
    "false",
  ],
  ["replace", "the replacement revokes itself", "actions/revoke.ts", "one.id !== machineId && ", ""],
  [
    "recover-from-learner",
    "a learner that is ahead is ignored",
    "recover.ts",
    "members.filter(isKept);",
    "members.filter((member) => isKept(member) && !member.isLearner);",
  ],
  [
    "resume-replace",
    "a resumed replacement revokes nothing",
    "replace.ts",
    "if (machineId !== undefined) steps",
    "if (dead !== undefined && machineId !== undefined) steps",
  ],
  [
    "unmet-plans",
    "a command trusts its steps",
    "confirm-outcome.ts",
    "if (task.steps.length === 0) return;",
    "return;",
  ],
];

export const commandMutants: readonly Mutant[] = rows.map(([scenario, name, file, find, replace]) => ({
  ...{ name: `admin: ${name}`, file: `src/admin/cluster/${file}`, find, replace },
  ...{ simulation: "admin", scenario, seeds: 200 },
}));
