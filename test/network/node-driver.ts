// The driver of the appliance's client library, with its default options. driver.ts describes the commands.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { Client, EtcdError } from "../../src/client/library/index.ts";
import type { Command, Reply } from "./driver.ts";

const clients = new Map<number, Client>();

async function failWhenLost({ lost }: { readonly lost: AbortSignal }): Promise<never> {
  if (!lost.aborted) await once(lost, "abort");
  throw lost.reason;
}

async function run(command: Command & { client: number }, reply: (reply: Reply) => void): Promise<void> {
  const client = clients.get(command.client)!;
  switch (command.op) {
    case "connect":
      clients.set(command.client, new Client(command.options));
      return reply({});
    case "close":
      clients.delete(command.client);
      await client.close();
      return reply({});
    case "put":
      return reply({ revision: (await client.put(command.key, command.value)).revision });
    case "range": {
      const range = client.getAll({ prefix: command.key });
      const pairs = (await range.toArray()).map(({ key, value, createRevision, modRevision, version }) => {
        return { key, value, createRevision, modRevision, version };
      });
      return reply({ revision: await range.revision(), pairs });
    }
    case "watch": {
      const watch = client.watch({ prefix: command.key });
      await watch.ready();
      reply({});
      for await (const event of watch) {
        if (event.type === "put") reply({ revision: event.revision, key: event.key, value: event.value });
        if (event.type === "delete") reply({ revision: event.revision, key: event.key });
      }
      throw new Error("the watch ended");
    }
    case "lease": {
      const lease = await client.lease({ ttlSeconds: command.ttlSeconds });
      await client.put(command.key, "", { lease });
      reply({});
      return failWhenLost(lease);
    }
    case "lock": {
      const lock = await client.lock(command.key, { ttlSeconds: command.ttlSeconds });
      reply({});
      return failWhenLost(lock);
    }
    case "observe":
      for await (const { value } of client.election(command.key).observe()) reply({ value });
      throw new Error("the observation ended");
  }
}

for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line) as Command & { id: number; client: number };
  const reply = (fields: Reply) => console.log(JSON.stringify({ id: command.id, ...fields }));
  run(command, reply).catch((error: unknown) => {
    reply({ error: String(error), isRefused: error instanceof EtcdError && error.retry !== "unsafe" });
  });
}
process.exit();
