// What a member holds, as etcdctl prints it.
import assert from "node:assert/strict";
import { runCommand } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";
import type { TestServer } from "../support/server.ts";

/** How the member was shut down. */
export const endings = ["stopped", "killed"] as const;

/** Queries, and their output. */
export type Contents = Readonly<Record<string, string>>;

type Member = Pick<TestServer, "endpoint">;

/** The credentials in samples with authentication. The others accept and ignore them. */
export const asRoot = "--user root:password";

/** Leaves out what a restart changes. */
export async function etcdctl({ endpoint }: Member, command: string): Promise<string> {
  const [program, ...own] = ownCommand("etcdctl");
  const args = [...own, "--endpoints", endpoint, ...command.split(" ")];
  const { exit, stdout, stderr } = await runCommand(program, args);
  assert.equal(exit, 0, `${command}: ${stderr}`);
  return stdout.replaceAll(endpoint, "").replace(/"RaftTerm" : \d+|remaining\(\d+s\)/g, "");
}

export async function requestV2({ endpoint }: Member, path: string, init: RequestInit = {}): Promise<string> {
  const response = await fetch(`http://${endpoint}${path}`, init);
  const text = await response.text();
  assert.ok(response.ok, `${path}: ${text}`);
  return text;
}

/** A restore creates a new cluster, with other IDs. */
export function withoutIds(contents: Contents): Contents {
  const entries = Object.entries(contents);
  return Object.fromEntries(entries.map(([query, text]) => [query, text.replace(/"(Cluster|Member)ID" : \d+/g, "")]));
}

/** The file `backups.json` of a sample: what a restore of the directory `backups` must contain. */
export interface BackupContents {
  /** Of the snapshot alone. */
  readonly snapshot: Contents;
  /** At a revision among the recorded changes, but not the last. */
  readonly middle: { readonly revision: number; readonly contents: Contents };
  readonly latest: Contents;
}

/** @param commands of etcdctl, or paths of the v2 API */
export async function contentsOf(server: Member, commands: string[]): Promise<Contents> {
  const printed = commands.map(async (command) => [
    command,
    await (command.startsWith("/v2/") ? requestV2 : etcdctl)(server, command),
  ]);
  return Object.fromEntries(await Promise.all(printed));
}
