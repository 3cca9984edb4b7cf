import type { TestContext } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../src/platform/base/testing/test-run.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { History } from "../../support/crash-writer/history.ts";
import { Writer } from "../../support/crash-writer/writer.ts";
import { EtcdClient } from "../../support/etcd-client.ts";

export const writesBeforeKill = 2_000;

/**
 * Starts eight writers on an empty cluster, and resolves after `writesBeforeKill` writes. Each continues until a write
 * fails. `check` then asserts that a member has all that was acknowledged.
 */
export async function startWriters(t: TestContext, endpoints: readonly string[]) {
  t.diagnostic(`TEST_SEED=${testSeed}`);
  const connect = (endpoint: string) => {
    const client = new EtcdClient(endpoint);
    t.after(() => client.close());
    return client;
  };
  const [random, history, clients] = [new SeededRandom(testSeed), new History(), endpoints.map(connect)];
  const writers = Array.from({ length: 8 }, (_, number) => new Writer(number, { random, history }));
  const ended = Promise.all(writers.map((writer, n) => writer.write(clients[n % clients.length]!, t.signal)));
  await eventually("enough is written", async () => history.revision > writesBeforeKill, { withinMs: 120_000 });
  const check = async (endpoint: string) => {
    const client = connect(endpoint);
    for (const writer of writers) await writer.settle(client);
  };
  return { ended, check };
}
