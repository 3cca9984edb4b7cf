// Elects one node as the leader, and tells every node who it is.
import { leaseSeconds } from "../shared/announce.ts";
import { forever, pause, start } from "../shared/program.ts";

const { args, client, stop } = start("election NAME NODE");
const [name, node = ""] = args;
const election = client.election(`/elections/${name}`);

async function observe(): Promise<void> {
  let known = node;
  for await (const { value: leader } of election.observe({ signal: stop })) {
    if (leader !== known && leader !== node) console.log(`${node} follows ${leader}`);
    known = leader;
  }
}

/** The signal aborts when the leadership ends, and when the program stops. */
async function lead(signal: AbortSignal): Promise<void> {
  console.log(`${node} leads`);
  while (!signal.aborted) await pause(1000, signal); // Here the leader does its work.
  console.log(`${node} leads no more`);
}

const observing = forever("observing the election", stop, observe);
await forever("campaign", stop, () => election.lead(node, lead, { ttlSeconds: leaseSeconds, signal: stop }));
await observing;
await client.close();
console.log(`${node} stopped`);
