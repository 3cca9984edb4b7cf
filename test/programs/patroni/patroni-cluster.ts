// A primary and its replica, and what Patroni does with them.
import { eventually } from "../../support/cluster/eventually.ts";
import { hangMs, slowPolls } from "../support/run-to-success.ts";
import type { PatroniNode } from "./patroni-node.ts";

/** Logged at the end of a cycle in which the primary has renewed its lock. */
const renewal = "no action\\. I am \\S+ the leader with the lock";

export interface Roles {
  readonly primary: PatroniNode;
  readonly replicas: readonly PatroniNode[];
  /** Each promotion starts a new one. */
  readonly timeline: number;
}

export class PatroniCluster {
  readonly nodes: readonly PatroniNode[];

  constructor(nodes: readonly PatroniNode[]) {
    this.nodes = nodes;
  }

  /** Resolves when one running node is the primary and the others stream from it. */
  roles(): Promise<Roles> {
    const probe = async (): Promise<Roles> => {
      const running = this.nodes.filter((node) => node.isRunning);
      const statuses = await Promise.all(running.map(async (node) => ({ node, ...(await node.status()) })));
      const primary = statuses.find(({ role, state }) => role === "primary" && state === "running");
      const replicas = statuses.filter((status) => status !== primary);
      const timeline = primary?.timeline;
      const follow = replicas.every((one) => one.replication_state === "streaming" && one.timeline === timeline);
      if (primary === undefined || timeline === undefined || !follow) throw new Error(JSON.stringify(statuses));
      return { primary: primary.node, replicas: replicas.map(({ node }) => node), timeline };
    };
    return eventually("Patroni has a primary, and replicas that follow it", probe, slowPolls);
  }

  /** Resolves when the primary has renewed its lock in a cycle that began after this call. */
  async renewsLock(): Promise<void> {
    const { primary } = await this.roles();
    if (await primary.log.shows(new RegExp(`${renewal}.*${renewal}`, "s"), { withinMs: hangMs })) return;
    throw new Error(`${primary.name} does not renew its lock`);
  }

  /** Makes the first replica the primary. */
  async switchOver(): Promise<void> {
    const { primary, replicas } = await this.roles();
    const candidate = replicas[0]!;
    // Patroni refuses until the candidate has published its state in etcd.
    await eventually("Patroni accepts the switchover", () => primary.switchOver(candidate).then(() => true), slowPolls);
    await eventually(
      `${candidate.name} is the primary`,
      async () => (await this.roles()).primary === candidate,
      slowPolls,
    );
  }

  /** Adds a row on the primary, and resolves when all replicas have it. */
  async insert(note: string): Promise<void> {
    const { primary, replicas } = await this.roles();
    // A node reports its new role before its promotion is complete.
    const isWritable = async () => (await primary.sql("select pg_is_in_recovery()"))[0] === "f";
    await eventually(`${primary.name} accepts writes`, isWritable, slowPolls);
    await primary.sql(
      `create table if not exists notes (id serial, note text); insert into notes (note) values ('${note}')`,
    );
    for (const replica of replicas) {
      await eventually(`${replica.name} has the row`, async () => (await notesOf(replica)).includes(note), slowPolls);
    }
  }
}

export function notesOf(node: PatroniNode): Promise<string[]> {
  return node.sql("select note from notes order by id");
}
