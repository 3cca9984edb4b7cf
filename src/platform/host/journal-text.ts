// The messages of --readable-journal: one line per event, with the names of members in place of their IDs.
import { escapeControls, type LogFields, type LogValue, redactCredentials } from "../base/index.ts";

/** Events that are no fault, but tell the story of one. They get the priority `notice` instead of `info`. */
export const noticeEvents: ReadonlySet<string> = new Set([
  "a member's state has changed",
  "added member",
  "applied snapshot",
  "closed etcd server",
  "closed the proxy",
  "elected leader",
  "fetching a copy of the backend from another member",
  "imported the data of upstream etcd",
  "leadership transfer finished",
  "member is fast enough to lead again",
  "migrating the backend to data format 3",
  "peer became active",
  "promote member",
  "ready to forward client requests",
  "ready to serve client requests",
  "rebuilt the backend from another member",
  "rebuilt the backend from the WAL",
  "received signal; shutting down",
  "removed member",
  "starting an etcd server",
  "stepping down: a quorum of members has been silent",
  "the leader is gone: electing another one before the election timeout",
  "the leader is gone: the voters elect another one",
  "the member's data is intact",
  "updated member",
]);

/** One lost member causes this warning for each of four streams, so it gets the priority `info`. */
export const repeatedEvent = "lost TCP streaming connection with remote peer";

/** Sentences for the events whose own text is upstream's. `{key}` is the value of a field. */
export const eventSentences: ReadonlyMap<string, string> = new Map([
  ["elected leader", "{leader} is the leader in term {term}"],
  ["leadership transfer finished", "transferred leadership to {new-leader-member-id} in {took}"],
  ["peer became active", "connected to {peer-id}"],
  ["peer became inactive (message send to peer failed)", "lost the connection to {peer-id}: {error}"],
  ["promote member", "promoted {name} to a voting member"],
  ["starting an etcd server", "starting release {appliance-version}"],
]);

/** Each entry has these in fields of its own. */
const omittedKeys: ReadonlySet<string> = new Set(["local-member-id", "cluster-id", "start time"]);
const valueCharsMax = 1_024;

/** @param names - The members' names by their IDs in hex. */
export function formatJournalText(msg: string, fields: LogFields, names: ReadonlyMap<string, string>): string {
  const format = (value: LogValue): string =>
    redactCredentials(flatten(value).slice(0, 2 * valueCharsMax))
      .slice(0, valueCharsMax)
      .replace(/(?<![\w/-])[0-9a-f]{8,16}(?![\w/-])/g, (id) => names.get(id) || id);
  const sentence = eventSentences.get(msg)?.replace(/\{(.+?)\}/g, (_, key: string) => format(fields[key]));
  const details = Object.entries(fields)
    .filter(([key, value]) => !omittedKeys.has(key) && flatten(value) !== "" && !(key === "held-back" && value === 0))
    .map(([key, value]) => `${key.replace(/(?<=peer|member)-id$/, "")}: ${format(value)}`);
  return escapeControls(sentence ?? (details.length === 0 ? format(msg) : `${format(msg)} (${details.join("; ")})`));
}

/** Nested objects are left to the field with the details. */
function flatten(value: LogValue): string {
  if (Array.isArray(value)) return value.map(flatten).filter(Boolean).join(", ");
  return typeof value === "object" || value === undefined ? "" : String(value);
}
