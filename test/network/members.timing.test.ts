import { test } from "node:test";
import { runMatrix } from "./matrix.ts";

test("clients of the members are served through every network fault", { concurrency: 2 }, (t) =>
  runMatrix(t, async (_, { clientUrl }) => ({ host, peers }) => [
    { name: "all members", endpoints: [host, ...peers].map(clientUrl), isHealthy: false },
    ...peers.map((peer) => ({ name: `m${peer}`, endpoints: [clientUrl(peer)], isHealthy: true })),
  ]),
);
