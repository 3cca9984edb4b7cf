// Builds fixed programs.
import type { ClientProgram, Program } from "./program.ts";

export const create = (atMs: number, key: string, fields = {}) =>
  ({ atMs, kind: "create", watch: { key: Buffer.from(key), ...fields }, start: "now" }) as const;

export const write = (atMs: number, key: string, bytes = 1) => ({ atMs, keys: [key], bytes });

export const client = (name: string, requests: ClientProgram["requests"], fields: Partial<ClientProgram> = {}) =>
  ({ name, requests, user: "reader", isTool: false, readIntervalMs: 0, closeMs: Infinity, ...fields }) as const;

export function toProgram(fields: Partial<Program>): Program {
  const defaults = { durationMs: 3_000, compactionsMs: [], expiryMs: 0, crashMs: Infinity, writes: [], clients: [] };
  return { ...defaults, features: new Set(), ...fields };
}
