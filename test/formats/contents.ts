// What a member holds, as etcdctl prints it.
import assert from "node:assert/strict";
import { runCommand } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";
import type { TestServer } from "../support/server.ts";

/** How the member was shut down. */
export const endings = ["stopped", "killed"] as const;

/** Commands, and what they printed. */
export type Contents = Readonly<Record<string, string>>;

/** Leaves out what a restart changes. */
export async function etcdctl({ endpoint }: TestServer, command: string): Promise<string> {
  const [program, ...own] = ownCommand("etcdctl");
  const args = [...own, "--endpoints", endpoint, ...command.split(" ")];
  const { exit, stdout, stderr } = await runCommand(program, args);
  assert.equal(exit, 0, `${command}: ${stderr}`);
  return stdout.replaceAll(endpoint, "").replace(/"RaftTerm" : \d+|remaining\(\d+s\)/g, "");
}

export async function contentsOf(server: TestServer, commands: string[]): Promise<Contents> {
  const printed = commands.map(async (command) => [command, await etcdctl(server, command)]);
  return Object.fromEntries(await Promise.all(printed));
}
