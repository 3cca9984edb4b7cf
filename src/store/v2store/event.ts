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

/** Characters that either language may escape. */
const escaped = /[^ !#-%'-;=?-[\]-~]/;
/** Characters that Go encodes differently from JavaScript. */
const special = /[<>&\u2028\u2029\ufffd]|\\[bf]/;

/**
 * Encodes a string like Go's encoding/json. Invalid UTF-8 is decoded to the replacement character, which Go writes as
 * `\ufffd`.
 */
export function encodeJsonString(text: string): string {
  if (!escaped.test(text)) return `"${text}"`;
  const json = JSON.stringify(text);
  return special.test(json) ? goJsonString(text).replaceAll("\ufffd", "\\ufffd") : json;
}

export function nodeJson(node: NodeView, root: string): string {
  return `{${(fieldsBeforeNodes(node, root) + fieldsAfterNodes(node)).slice(1)}}`;
}

/** The fields before the list of children, each after a comma. */
export function fieldsBeforeNodes(node: NodeView, root: string): string {
  const { key, value, isDirectory, expiresNs, ttlSeconds } = node;
  const shown = key.startsWith(root) ? key.slice(root.length) : key;
  let fields = shown === "" ? "" : `,"key":${encodeJsonString(shown)}`;
  if (value !== undefined) fields += `,"value":${encodeJsonString(value)}`;
  if (isDirectory) fields += ',"dir":true';
  if (expiresNs !== undefined) fields += `,"expiration":"${formatTime(expiresNs)}"`;
  if (ttlSeconds) fields += `,"ttl":${ttlSeconds}`;
  return fields;
}

/** The fields after the list of children, each after a comma. Built-in directories have none. */
export function fieldsAfterNodes({ modifiedIndex, createdIndex }: NodeView): string {
  const modified = modifiedIndex > 0 ? `,"modifiedIndex":${modifiedIndex}` : "";
  return createdIndex > 0 ? `${modified},"createdIndex":${createdIndex}` : modified;
}

const nsPerMs = 1_000_000n;

/** Unix time in nanoseconds, as used in requests. */
export function unixNs(clock: Pick<Clock, "wallMs">): bigint {
  return BigInt(Math.floor(clock.wallMs())) * nsPerMs;
}
const nsPerSecond = 1_000_000_000n;

const secondsPerDay = 86_400;
/** Formatting a date is slow, and the nodes of a listing mostly expire on the same day. */
let lastDay = { day: Number.NaN, text: "" };
const twoDigits = Array.from({ length: 60 }, (_, n) => String(n).padStart(2, "0"));

/** As Go writes a time in UTC: 2026-12-22T16:42:00.55769554Z. */
export function formatTime(ns: bigint): string {
  const rest = Number(ns % nsPerSecond);
  const seconds = Number(ns / nsPerSecond) - (rest < 0 ? 1 : 0);
  const day = Math.floor(seconds / secondsPerDay);
  if (day !== lastDay.day) lastDay = { day, text: new Date(day * secondsPerDay * 1_000).toISOString().slice(0, 11) };
  const ofDay = seconds - day * secondsPerDay;
  const time = `${twoDigits[Math.floor(ofDay / 3_600)]}:${twoDigits[Math.floor(ofDay / 60) % 60]}:${twoDigits[ofDay % 60]}`;
  let [fraction, digits] = [rest < 0 ? rest + 1e9 : rest, 9];
  if (fraction === 0) return `${lastDay.text}${time}Z`;
  for (; fraction % 10 === 0; digits--) fraction /= 10;
  return `${lastDay.text}${time}.${String(fraction).padStart(digits, "0")}Z`;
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
