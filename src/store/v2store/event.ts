// Change events for clients, watchers and the history, and their JSON encoding.
import { type Clock, goJsonString } from "../../platform/base/index.ts";

export type Action = "get" | "create" | "set" | "update" | "delete" | "compareAndSwap" | "compareAndDelete" | "expire";

/** A node at one moment, without the nodes below it. */
export interface NodeView {
  readonly key: string;
  /** The value is undefined for a directory and for a deleted or expired node. */
  readonly value?: string | undefined;
  readonly isDirectory?: boolean;
  /** The expiration in Unix nanoseconds, or undefined if the node has no TTL. */
  readonly expiresNs?: bigint | undefined;
  /** The remaining TTL when the view was created, rounded up to whole seconds. */
  readonly ttlSeconds?: number | undefined;
  readonly modifiedIndex: number;
  readonly createdIndex: number;
}

export interface V2Event {
  readonly action: Action;
  readonly node: NodeView;
  readonly previous?: NodeView | undefined;
  /** Only the TTL has changed: watchers are not notified. */
  readonly isRefresh?: boolean;
}

/** Whether the event created the node. */
export function isCreation({ action, previous }: V2Event): boolean {
  return action === "create" || (action === "set" && previous === undefined);
}

/** Encodes an event as JSON, removing the prefix `root` from its paths. */
export function eventJson({ action, node, previous }: V2Event, root: string): string {
  const before = previous === undefined ? "" : `,"prevNode":${nodeJson(previous, root)}`;
  return `{"action":"${action}","node":${nodeJson(node, root)}${before}}`;
}

/** Characters that Go encodes differently from JavaScript. */
const special = /[<>&\u2028\u2029\ufffd]|\\[bf]/;

/**
 * Encodes a string like Go's encoding/json. Invalid UTF-8 is decoded to the replacement character, which Go writes as
 * `\ufffd`.
 */
export function encodeJsonString(text: string): string {
  const json = JSON.stringify(text);
  return special.test(json) ? goJsonString(text).replaceAll("\ufffd", "\\ufffd") : json;
}

function nodeJson(node: NodeView, root: string): string {
  return `{${[...fieldsBeforeNodes(node, root), ...fieldsAfterNodes(node)].join(",")}}`;
}

/** The fields before the list of children. */
export function fieldsBeforeNodes(node: NodeView, root: string): string[] {
  const { key, value, isDirectory, expiresNs, ttlSeconds } = node;
  const shown = key.startsWith(root) ? key.slice(root.length) : key;
  const fields: string[] = [];
  if (shown !== "") fields.push(`"key":${encodeJsonString(shown)}`);
  if (value !== undefined) fields.push(`"value":${encodeJsonString(value)}`);
  if (isDirectory) fields.push('"dir":true');
  if (expiresNs !== undefined) fields.push(`"expiration":"${formatTime(expiresNs)}"`);
  if (ttlSeconds) fields.push(`"ttl":${ttlSeconds}`);
  return fields;
}

/** The fields after the list of children. Built-in directories have none. */
export function fieldsAfterNodes({ modifiedIndex, createdIndex }: NodeView): string[] {
  const fields: string[] = [];
  if (modifiedIndex > 0) fields.push(`"modifiedIndex":${modifiedIndex}`);
  if (createdIndex > 0) fields.push(`"createdIndex":${createdIndex}`);
  return fields;
}

const nsPerMs = 1_000_000n;

/** Unix time in nanoseconds, as used in requests. */
export function unixNs(clock: Pick<Clock, "wallMs">): bigint {
  return BigInt(Math.floor(clock.wallMs())) * nsPerMs;
}
const nsPerSecond = 1_000_000_000n;

/** As Go writes a time in UTC: 2026-12-22T16:42:00.55769554Z. */
export function formatTime(ns: bigint): string {
  const fraction = ((ns % nsPerSecond) + nsPerSecond) % nsPerSecond;
  const seconds = new Date(Number((ns - fraction) / nsPerMs)).toISOString().slice(0, 19);
  const digits = fraction.toString().padStart(9, "0").replace(/0+$/, "");
  return digits === "" ? `${seconds}Z` : `${seconds}.${digits}Z`;
}

/** The inverse of `formatTime`; undefined for Go's zero time, which means never. */
export function parseTime(text: string): bigint | undefined {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(text);
  if (match === null || text.startsWith("0001-")) return undefined;
  const [, seconds, digits = "", zone] = match;
  const ms = BigInt(new Date(`${seconds}${zone}`).getTime());
  return ms * nsPerMs + BigInt(digits.padEnd(9, "0"));
}

/** Returns the time until the expiration, rounded up to whole seconds. */
export function secondsUntil(expiresNs: bigint, nowNs: bigint): number {
  const left = expiresNs - nowNs;
  const seconds = left / nsPerSecond;
  return Number(left % nsPerSecond > 0n ? seconds + 1n : seconds);
}
