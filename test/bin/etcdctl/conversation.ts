// Compares both etcdctl on both servers, for commands that run until they are stopped.
import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { Conversation } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { EtcdctlSession, etcdctlOf, etcdctlProgramOf } from "./session.ts";
import { asNewer } from "./versions.ts";

/** A session that can also have running commands. */
export class InteractiveSession {
  readonly #session: EtcdctlSession;
  readonly #tool: ServerKind;
  readonly #started: Conversation[] = [];
  #transcript = "";

  constructor(server: TestServer, tool: ServerKind) {
    this.#session = new EtcdctlSession(server, etcdctlOf[tool]);
    this.#tool = tool;
  }

  get transcript(): string {
    return this.#transcript;
  }

  /** Runs a command to completion. */
  async run(commandLine: string, stdin = ""): Promise<void> {
    this.#transcript += await this.#session.run({ run: commandLine, stdin });
  }

  start(commandLine: string, env: Readonly<Record<string, string>> = {}): Conversation {
    const [program, ...args] = etcdctlProgramOf[this.#tool];
    const started = new Conversation(program, [...args, ...this.#session.words(commandLine)], {
      env: { ...this.#session.env, ...env },
    });
    this.#started.push(started);
    return started;
  }

  /** Stops all commands, however the test ended. */
  killAll(): void {
    for (const started of this.#started) started.kill("SIGKILL");
  }

  /** Waits for a started command to exit and records its output. */
  async note(commandLine: string, conversation: Conversation): Promise<void> {
    const result = await conversation.end();
    this.#transcript += `$ etcdctl ${commandLine}\n${this.#session.transcribe(commandLine, result)}exit ${result.exit}\n`;
  }

  /** Interrupts a started command after this output, and records all of it. */
  async noteAfter(commandLine: string, conversation: Conversation, output: RegExp): Promise<void> {
    await conversation.until(output);
    conversation.kill("SIGINT");
    await this.note(commandLine, conversation);
  }
}

/** Servers derive the IDs of leases from their clock; lock and election keys end with one. */
function withoutLeaseIds(transcript: string): string {
  return transcript.replace(/\b(mutex|race)\/[0-9a-f]+\b/g, "$1/<lease>").replace(/^[0-9a-f]{16}$/gm, "<lease>");
}

/** A client that is interrupted during a request logs its own cancellation, and otherwise does not: that is random. */
function withoutOwnCancellation(transcript: string): string {
  return transcript
    .replace(/^\{.*"rpc error: code = Canceled desc = context canceled"\}\n/gm, "")
    .replace(/^-- stderr\n(?=exit )/gm, "");
}

/** How often a lease is renewed before it is revoked depends on time. */
function withRenewalsOnce(transcript: string): string {
  return transcript.replace(/^(lease .* keepalived with .*\n)\1+/gm, "$1");
}

async function onNewServer(
  talk: (talk: InteractiveSession) => Promise<void>,
  { tool, server: kind }: { readonly tool: ServerKind; readonly server: ServerKind },
): Promise<string> {
  const server = await TestServer.start(kind);
  const side = new InteractiveSession(server, tool);
  try {
    await talk(side);
    return withRenewalsOnce(withoutOwnCancellation(withoutLeaseIds(side.transcript)));
  } finally {
    side.killAll();
    await server.stop();
  }
}

/** Where the appliance's etcdctl runs. */
const servers = byTier<readonly ServerKind[]>({ gate: ["appliance"], full: ["appliance", "upstream"] });

export function conversation(name: string, talk: (talk: InteractiveSession) => Promise<void>): void {
  test(`etcdctl: ${name}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    if (requireUpstream(t, "etcdctl") === undefined) return;
    const [expected, upstreamOnAppliance, ...others] = await Promise.all([
      onNewServer(talk, { tool: "upstream", server: "upstream" }),
      onNewServer(talk, { tool: "upstream", server: "appliance" }),
      ...servers.map((server) => onNewServer(talk, { tool: "appliance", server })),
    ]);
    assert.equal(upstreamOnAppliance, expected);
    for (const other of others) assert.equal(asNewer(other), asNewer(expected));
  });
}
