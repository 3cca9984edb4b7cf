// One entry of systemd's journal in its native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL): lines of NAME=value in
// one datagram. What operators search for has its own fields, besides the line that all outputs have:
//
//   PRIORITY, SYSLOG_IDENTIFIER, CODE_FILE   as usual; for journalctl -p warning, -t etcd
//   ETCD_EVENT                               the message without its fields
//   ETCD_MEMBER, ETCD_CLUSTER, ETCD_TERM, ETCD_REVISION   the member's state when the line was written
//   ETCD_PEER, ETCD_REMOTE, ETCD_STAGE       the other member, the client, the slow stage that the line is about
//   ETCD_DETAILS                             with --readable-journal, that line; MESSAGE is then a sentence

import { escapeControls, type LogFields, type LogValue, redactCredentials } from "../base/index.ts";
import { formatJournalText, noticeEvents, repeatedEvent } from "./journal-text.ts";
import type { LineLevel } from "./log-line.ts";

/** SYSLOG_IDENTIFIER of the appliance's entries, for `journalctl -t etcd`. */
export const journalIdentifier = "etcd";
/** Longer messages are cut: a datagram must fit the socket's buffer (net.core.wmem_default, 208 KiB). */
const messageCharsMax = 48 * 1024;
const sentenceCharsMax = 4 * 1024;
const valueCharsMax = 1024;

/** Severities of syslog(3), as etcd maps its levels. */
export const priorities: Readonly<Record<LineLevel, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  panic: 2,
  fatal: 2,
};

/** The parts of a line that an output may need besides its text. */
export interface LogEntry {
  readonly level: LineLevel;
  /** `directory/file.ts` */
  readonly caller: string;
  readonly msg: string;
  readonly fields: LogFields | undefined;
}

/** Current state of the process's member; absent until there is one. */
export interface MemberContext {
  /** Identifiers as lower-case hex. */
  readonly member: string;
  readonly cluster: string;
  readonly term: number;
  readonly revision: number;
  /** The members' names by their IDs. */
  listNames?(): ReadonlyMap<string, string>;
}

/** Maps the keys of log fields, as etcd names them, to journal fields. */
const journalFieldByKey: Readonly<Record<string, string>> = {
  "local-member-id": "ETCD_MEMBER",
  "cluster-id": "ETCD_CLUSTER",
  term: "ETCD_TERM",
  revision: "ETCD_REVISION",
  "remote-peer-id": "ETCD_PEER",
  "peer-id": "ETCD_PEER",
  "follower-peer-id": "ETCD_PEER",
  remote: "ETCD_REMOTE",
  "remote-addr": "ETCD_REMOTE",
  stage: "ETCD_STAGE",
};

/** @param line - The formatted line, as the other outputs receive it. */
export function journalEntry(
  line: string,
  { level, caller, msg, fields }: LogEntry,
  context: MemberContext | undefined,
  { isReadable = false }: { readonly isReadable?: boolean | undefined } = {},
): Buffer {
  const values = new Map<string, string>([
    ["PRIORITY", String(priorities[level])],
    ["SYSLOG_IDENTIFIER", journalIdentifier],
    ["CODE_FILE", caller],
    ["ETCD_EVENT", msg],
  ]);
  if (context !== undefined) {
    values.set("ETCD_MEMBER", context.member).set("ETCD_CLUSTER", context.cluster);
    values.set("ETCD_TERM", String(context.term)).set("ETCD_REVISION", String(context.revision));
  }
  for (const [key, value] of Object.entries(fields ?? {})) {
    const field = Object.hasOwn(journalFieldByKey, key) ? journalFieldByKey[key] : undefined;
    if (field !== undefined && isSimple(value)) values.set(field, String(value));
  }
  let text = `MESSAGE=${oneLine(line, messageCharsMax)}\n`;
  // Programs read the audit log.
  if (isReadable && msg !== "audit") {
    const sentence = formatJournalText(msg, fields ?? {}, context?.listNames?.() ?? new Map());
    text = `MESSAGE=${oneLine(sentence, sentenceCharsMax)}\nETCD_DETAILS=${oneLine(line, messageCharsMax)}\n`;
    if (level === "info" && noticeEvents.has(msg)) values.set("PRIORITY", "5");
    if (msg === repeatedEvent) values.set("PRIORITY", String(priorities.info));
  }
  for (const [name, value] of values) {
    text += `${name}=${escapeControls(oneLine(redactCredentials(value), valueCharsMax))}\n`;
  }
  return Buffer.from(text);
}

function isSimple(value: LogValue): boolean {
  return ["string", "number", "bigint"].includes(typeof value);
}

/** Truncates a value and replaces its line breaks, which would otherwise start another field. */
function oneLine(text: string, charsMax: number): string {
  return text.slice(0, charsMax).replace(/[\n\0]/g, " ");
}
