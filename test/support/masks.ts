// Allowed differences between two servers that behave the same. Each mask is as narrow as possible and says why it
// exists.

/** Replaces the differences with a name. */
type Mask = (text: string) => string;

function replacing(pattern: RegExp, replacement: string): Mask {
  return (text) => text.replace(pattern, replacement);
}

/** Log lines of the client library on stderr have the time and a random name of the connection. */
const clientLog: Mask = (text) =>
  text
    .replace(/"ts":"[^"]*"/g, '"ts":"<time>"')
    .replace(/client-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, "client-<uuid>");

/** Duration of a request. */
const durations: Mask = replacing(/\b\d+\.\d+(Âµs|ms|s)(?=["\s])/g, "<duration>");
/** The two implement 3.4.23 and 3.7. */
const versions: Mask = replacing(/\b3\.(4\.23|7\.\d+)\b/g, "<version>");

/** Upstream etcd's file has bbolt pages; the appliance has another format, so sizes in bytes differ. */
const sizes: Mask = (text) =>
  text
    .replace(/("dbSize(?:InUse)?":)\d+/g, "$1<size>")
    .replace(/("DBSize" : )\d+/g, "$1<size>")
    .replace(/\b[\d.]+ [kM]?B\b/g, "<size>");

/** Fields that 3.4 lacks. */
const laterFields: Mask = replacing(/,"(?:storageVersion":"[^"]*"|dbSizeQuota":\d+|downgradeInfo":\{[^}]*\})/g, "");

/** Only the appliance reports its release and commit; test/conformance/appliance-version.test.ts checks them. */
const applianceBuild: Mask = (text) => {
  const lastTwoColumns = /(?<=[|+])([^|+\n]*[|+]){2}$/gm;
  return (text.includes("APPLIANCE COMMIT") ? text.replace(lastTwoColumns, "") : text)
    .replace(/^(Appliance Version: |Git SHA: |"Appliance(Version|Commit)" : ).*\n/gm, "")
    .replace(/,"appliance":\{[^}]*\}/g, "");
};

/** A starting leader of 3.4 sets the cluster version once or twice, each time with a log entry. */
const raftIndexes: Mask = (text) =>
  text
    .replace(/("raft(?:Applied)?Index":)\d+/g, "$1<index>")
    .replace(/("Raft(?:Applied)?Index" : )\d+/g, "$1<index>")
    .replace(/(true, false, \d+, )\d+, \d+(?=, )/g, "$1<index>, <index>")
    .replace(/(true \| +false \| +\d+ \| +)\d+ \| +\d+(?= \|)/g, "$1<index> | <index>");

/** Remaining seconds of a lease: the two servers may be queried before and after a full second. */
const remainingTtl: Mask = (text) =>
  text
    .replace(/remaining\(\d+s\)/g, "remaining(<seconds>)")
    .replace(/("ttl":)\d+(?=,"granted)/g, "$1<seconds>")
    .replace(/^("TTL" : )\d+/gm, "$1<seconds>");

/** 3.4 responds to alarm requests without a header. */
const header: Mask = (text) => text.replace(/"header":\{[^}]*\},?/, "");

/** Since 3.6 the response has the revision that was hashed. */
const hashRevision: Mask = replacing(/,"hash_revision":\d+/g, "");

function sortedParts(text: string, separator: string): string {
  return text.split(separator).sort().join(separator);
}

/** Upstream etcd lists a lease's keys in the random order of a Go map. */
const attachedKeys: Mask = (text) =>
  text
    .replace(/(?<=attached keys\(\[)[^\]]*/, (keys) => sortedParts(keys, " "))
    .replace(/(?<="keys":\[)[^\]]*/, (keys) => sortedParts(keys, ","))
    .replace(/("Key" : .*\n)+/, (lines) => `${sortedParts(lines.trimEnd(), "\n")}\n`);

/** Columns of a table are as wide as their contents, even if these are masked. */
const tableWidths: Mask = (text) => text.replace(/-{2,}/g, "-").replace(/ {2,}/g, " ");

const masksByCommand: readonly (readonly [start: string, masks: readonly Mask[]])[] = [
  ["alarm list -w json", [header]],
  ["endpoint hashkv", [hashRevision]],
  ["endpoint health", [durations, tableWidths]],
  ["endpoint status", [versions, sizes, laterFields, raftIndexes, tableWidths]],
  ["lease timetolive", [remainingTtl, attachedKeys]],
];

/** Masks what may differ in the output of this etcdctl command. */
export function maskOutput(commandLine: string, text: string): string {
  const masks = masksByCommand.flatMap(([start, those]) => (commandLine.startsWith(start) ? those : []));
  return [clientLog, applianceBuild, ...masks].reduce((masked, mask) => mask(masked), text);
}
