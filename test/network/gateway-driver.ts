// A driver for the JSON gateway, by POST or by websocket. It runs in the test's process. Like a simple client, it
// reopens a stream that ends and logs in again, but it has no timeout that would rescue it from a silent stream.
import { on, once, setMaxListeners } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { WebSocket } from "ws";
import type { ClientOptions } from "../../src/client/library/index.ts";
import { prefixRange } from "./application.ts";
import type { Command, DrivenClient, Reply } from "./driver.ts";

const reopenMs = 100;
const expiredToken = /invalid auth token/;

type Protocol = "JSON" | "websocket";
type OnReply = (reply: Reply) => void;
type KeyValue = Record<"key" | "create_revision" | "mod_revision" | "version", string> & { value?: string };

/** The fields that are used, of all responses. */
interface Response {
  readonly header: { revision: string; member_id: string };
  readonly token?: string;
  readonly ID?: string;
  readonly TTL?: string;
  readonly kv?: KeyValue;
  readonly kvs?: KeyValue[];
  readonly events?: { type?: "DELETE"; kv: KeyValue }[];
  readonly canceled?: boolean;
  readonly compact_revision?: string;
}

export function createGatewayClient(protocol: Protocol): DrivenClient {
  let client: GatewayClient | undefined;
  return (command, onReply) =>
    new Promise((resolve) => {
      const reply: OnReply = (fields) => {
        onReply?.(fields);
        resolve(fields);
      };
      if (command.op === "connect") client = new GatewayClient(protocol, command.options);
      if (client === undefined) return reply({ error: "not connected" });
      client.run(command, reply).catch((error: unknown) => reply({ error: String(error) }));
    });
}

function encodePrefix(prefix: string): object {
  return { key: btoa(prefix), range_end: btoa(prefixRange(prefix).end) };
}

class GatewayClient {
  readonly #protocol: Protocol;
  readonly #options: ClientOptions;
  readonly #closed = new AbortController();
  readonly #agent = new Agent({ keepAlive: true });
  #token: string | undefined;
  #login: Promise<void> | undefined;

  constructor(protocol: Protocol, options: ClientOptions) {
    this.#protocol = protocol;
    this.#options = options;
    setMaxListeners(0, this.#closed.signal);
  }

  async run(command: Command, reply: OnReply): Promise<void> {
    switch (command.op) {
      case "connect":
        if (this.#options.credentials !== undefined) await this.#logIn();
        return reply({});
      case "close":
        this.#closed.abort();
        this.#agent.destroy();
        return reply({});
      case "put": {
        const { header } = await this.#call("kv/put", { key: btoa(command.key), value: btoa(command.value) });
        return reply({ revision: Number(header.revision), memberId: header.member_id });
      }
      case "range": {
        const { header, kvs = [] } = await this.#call("kv/range", encodePrefix(command.key));
        const pairs = kvs.map((kv) => ({
          key: atob(kv.key),
          value: atob(kv.value ?? ""),
          createRevision: Number(kv.create_revision),
          modRevision: Number(kv.mod_revision),
          version: Number(kv.version),
        }));
        return reply({ revision: Number(header.revision), pairs });
      }
      case "watch":
        return this.#watch(command.key, reply);
      case "lease":
      case "lock":
        return this.#hold(command, reply);
      case "observe": {
        let revision = 0;
        for await (const { kv } of this.#follow("election/observe", () => ({ name: btoa(command.key) }))) {
          if (Number(kv!.mod_revision) > revision) reply({ value: atob(kv!.value!) });
          revision = Math.max(revision, Number(kv!.mod_revision));
        }
      }
    }
  }

  /** The waiter for a lock owns it when the only other key is deleted. */
  async #hold({ op, key, ttlSeconds }: Command & { op: "lease" | "lock" }, reply: OnReply): Promise<void> {
    const { ID } = await this.#call("lease/grant", { TTL: ttlSeconds });
    await this.#call("kv/put", { key: btoa(op === "lease" ? key : `${key}/${BigInt(ID!).toString(16)}`), lease: ID });
    const renew = async () => {
      for (;;) {
        await sleep((1_000 * ttlSeconds) / 3, undefined, { signal: this.#closed.signal });
        const { TTL } = await readFirst(this.#follow("lease/keepalive", () => ({ ID })));
        if (TTL === undefined) throw new Error("the lease expired");
      }
    };
    const onEvent: OnReply = (event) => event.key !== undefined && event.value === undefined && reply({});
    await Promise.all([renew(), op === "lease" ? reply({}) : this.#watch(`${key}/`, onEvent)]);
  }

  async #watch(prefix: string, reply: OnReply): Promise<void> {
    let next = 0;
    const create = () => ({ create_request: { ...encodePrefix(prefix), start_revision: next } });
    for await (const response of this.#follow("watch", create)) {
      if (response.compact_revision !== undefined) next = Number(response.compact_revision);
      else if (response.canceled) throw new Error(`the watch ended: ${JSON.stringify(response)}`);
      if (next === 0) reply({});
      next ||= Number(response.header.revision) + 1;
      for (const { type, kv } of response.events ?? []) {
        const revision = Number(kv.mod_revision);
        next = revision + 1;
        reply({ revision, key: atob(kv.key), ...(type !== "DELETE" && { value: atob(kv.value ?? "") }) });
      }
    }
  }

  /** Reopens the stream whenever it ends. */
  async *#follow(path: string, createRequest: () => object): AsyncGenerator<Response> {
    for (;;) {
      try {
        yield* this.#open(path, createRequest());
      } catch {
        // A stream that never recovers shows as a stall.
      }
      await sleep(reopenMs, undefined, { signal: this.#closed.signal });
    }
  }

  #call(path: string, message: object): Promise<Response> {
    return readFirst(this.#open(path, message));
  }

  async #logIn(): Promise<void> {
    const { user, password } = this.#options.credentials!;
    try {
      this.#token = (await this.#call("auth/authenticate", { name: user, password })).token;
    } finally {
      this.#login = undefined;
    }
  }

  async *#open(path: string, message: object): AsyncGenerator<Response> {
    const token = path === "auth/authenticate" ? undefined : this.#token;
    const url = `${this.#options.endpoints![0]}/v3/${path}`;
    const sent = { body: JSON.stringify(message), token };
    for await (const line of this.#protocol === "JSON" ? this.#post(url, sent) : this.#dial(url, sent)) {
      if (expiredToken.test(line)) {
        if (token === this.#token) this.#login ??= this.#logIn();
        await this.#login;
        return yield* this.#open(path, message);
      }
      const parsed = JSON.parse(line) as Response & { result?: Response };
      const response = parsed.result ?? parsed;
      if (response.header === undefined) throw new Error(line);
      yield response;
      if (response.canceled) return;
    }
  }

  async *#post(url: string, { body, token }: { body: string; token: string | undefined }): AsyncGenerator<string> {
    this.#closed.signal.throwIfAborted();
    const headers = token === undefined ? {} : { authorization: token };
    const outgoing = request(url, { method: "POST", headers, agent: this.#agent }).on("error", () => {});
    const [incoming] = (await once(outgoing.end(body), "response")) as [IncomingMessage];
    let rest = "";
    for await (const text of incoming.setEncoding("utf8")) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      yield* lines;
    }
    if (rest !== "") yield rest;
  }

  async *#dial(url: string, { body, token }: { body: string; token: string | undefined }): AsyncGenerator<string> {
    const socket = new WebSocket(url, token === undefined ? [] : ["Bearer", token]);
    socket.on("open", () => socket.send(body)).on("error", () => {});
    try {
      for await (const [data] of on(socket, "message", { signal: this.#closed.signal, close: ["close"] }))
        yield String(data);
    } finally {
      socket.terminate();
    }
  }
}

async function readFirst(responses: AsyncIterable<Response>): Promise<Response> {
  for await (const response of responses) return response;
  throw new Error("the stream ended without a response");
}
