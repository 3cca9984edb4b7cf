// Watches over the JSON gateway, and the client library beside the `etcd3` package.
import assert from "node:assert/strict";
import { on, once } from "node:events";
import { request } from "node:http";
import { createInterface } from "node:readline";
import { Etcd3 } from "etcd3";
import { WebSocket } from "ws";
import { Client } from "../../src/client/library/index.ts";
import { type Pattern, sharedPrefix as prefix, repeat, repeatInLanes } from "./patterns.ts";
import { formatKey, type Session, toRange, value } from "./session.ts";

const range = toRange(prefix);
const createRequest = JSON.stringify({
  create_request: {
    key: range.key.toString("base64"),
    range_end: range.rangeEnd.toString("base64"),
    start_revision: 2,
  },
});

/** Reads a watch's responses until it has an event for each shared key. */
async function countEvents<T>({ keys }: Session, responses: AsyncIterable<T>, count: (response: T) => number) {
  let events = 0;
  for await (const response of responses) {
    events += count(response);
    if (events >= keys) break;
  }
  assert.equal(events, keys);
  return events;
}

const countInLine = (line: unknown): number => JSON.parse(String(line)).result.events?.length ?? 0;

interface Library {
  get(key: Buffer): Promise<unknown>;
  put(key: Buffer): Promise<unknown>;
  list(): Promise<number>;
  watch(): Promise<number>;
  lock(): Promise<unknown>;
  close(): unknown;
}

const libraries: Readonly<Record<string, (session: Session) => Library>> = {
  library(session) {
    const credentials = session.hasUsers ? { user: "writer", password: "writer" } : undefined;
    const client = new Client({ endpoints: session.endpoint, credentials });
    return {
      get: (key) => client.get(key),
      put: (key) => client.put(key, value),
      list: async () => (await client.getAll({ prefix }).toArray()).length,
      watch: () => countEvents(session, client.watch({ prefix }, { fromRevision: 2 }), () => 1),
      lock: () => client.lock("bench/lock", () => {}),
      close: () => client.close(),
    };
  },
  etcd3(session) {
    const auth = session.hasUsers && { auth: { username: "writer", password: "writer" } };
    const client = new Etcd3({
      hosts: session.endpoint,
      grpcOptions: { "grpc.max_receive_message_length": -1 },
      ...auth,
    });
    const watch = () => client.watch().prefix(prefix).startRevision("2").watcher();
    return {
      get: (key) => client.get(key).buffer(),
      put: (key) => client.put(key).value(value).exec(),
      list: async () => (await client.getAll().prefix(prefix).exec()).kvs.length,
      watch: () => countEvents(session, on(watch() as never, "data"), ([{ events }]) => events.length),
      lock: () => client.lock("bench/lock").do(() => {}),
      close: () => client.close(),
    };
  },
};

const uses: Readonly<Record<string, (library: Library, keys: number) => Promise<number>>> = {
  list: (library) => library.list(),
  watch: (library) => library.watch(),
  "get 1 % in turn": (library, keys) => repeat(keys / 100, (n) => library.get(formatKey(prefix, n)).then(() => 1)),
  "get 10 %": (library, keys) => repeatInLanes(keys / 10, (n) => library.get(formatKey(prefix, n))),
  "put 10 %": (library, keys) => repeatInLanes(keys / 10, (n) => library.put(formatKey("bench/put/", n))),
  "lock 0.1 %": (library, keys) => repeat(keys / 1_000, () => library.lock().then(() => 1)),
};

export const clientPatterns: Record<string, Pattern> = {
  async "JSON watch"(session) {
    const headers = session.hasUsers ? { authorization: session.metadata.user.token! } : {};
    const sent = request(`http://${session.endpoint}/v3/watch`, { method: "POST", headers }).end(createRequest);
    const [input] = await once(sent, "response");
    const lines = createInterface({ input }).on("error", () => {});
    return countEvents(session, lines, countInLine).finally(() => sent.destroy());
  },
  async "websocket watch"(session) {
    const headers = session.hasUsers ? { cookie: `token=${session.metadata.user.token}` } : {};
    const socket = new WebSocket(`ws://${session.endpoint}/v3/watch`, { headers });
    await once(socket, "open");
    socket.send(createRequest);
    const messages = on(socket, "message", { close: ["close"] });
    return countEvents(session, messages, ([line]) => countInLine(line)).finally(() => socket.terminate());
  },
};
for (const [name, use] of Object.entries(uses)) {
  for (const [title, open] of Object.entries(libraries)) {
    clientPatterns[`${name}, ${title}`] = (session) => {
      const library = open(session);
      return use(library, session.keys).finally(() => library.close());
    };
  }
}
