// Data directories that release 1.4 can leave, and what it does when it starts on them. recorded.full.test.ts checks
// each `outcome` with that release, so an intended change goes into `changedTo`. No outcome names a marker that must
// exist after a start: a later release may store the same facts in another way.
import { join } from "node:path";
import { type Content, formatMarker, type Recipe, type Step } from "./build-row.ts";
import type { Part, RemedyKind, Serves, Waits } from "./observe.ts";
import { peerUrlOf } from "./sample-member.ts";

export type Outcome = (Serves | Waits | { readonly kind: "exits"; readonly cause: RegExp }) & {
  /**
   * The parts of the base that remain byte for byte, under any name. A part that the member has used is not among them.
   * "untouched": no WAL or backend file is changed, moved, added or removed.
   */
  readonly kept: readonly Part[] | "untouched";
};

export interface Row extends Recipe {
  readonly name: string;
  /** Of the first start, and of the second. */
  readonly outcome: Outcome;
  /** The outcome with the current program, if it is meant to differ. */
  readonly changedTo?: Outcome;
  /** What an operator does after these starts, and the outcome of two more. */
  readonly afterwards?: { readonly step: Step; readonly outcome: Outcome };
  /** The member reaches the outcome only after it has begun to serve. */
  readonly isEventual?: boolean;
  /** The outcome is observed after this message. */
  readonly logs?: RegExp;
  /** The member connects to this unix socket. */
  readonly dials?: string;
}

// Outcomes.

const oldData = { keys: ["a", "old"], revision: 3 };
const newData = { keys: ["a", "new"], revision: 5 };
const fullData = { keys: ["a", "large", "old"], revision: 12 };
/** Release 2.0 raises the revision after a loss. */
const raised = 1_000_000_000;
const both = ["wal", "backend"] as const;

function serves(data: typeof oldData, more: Partial<Serves & Pick<Outcome, "kept">> = {}): Outcome {
  const members = [peerUrlOf("m1")];
  return { kind: "serves", ...data, members, state: "intact", repairs: 0, alarms: [], kept: [], ...more };
}

function waits(state: string, ...remedies: RemedyKind[]): Outcome {
  return { kind: "waits", state, remedies, kept: "untouched" };
}

/** Without a leader, it writes nothing to its WAL. */
function waitsForLeader({ hasAllEntries = true, kept = ["wal"] as readonly Part[] } = {}): Outcome {
  return { kind: "waits", state: "leaderless", hasAllEntries, kept };
}

const exits = (cause: RegExp): Outcome => ({ kind: "exits", cause, kept: "untouched" });

// Steps.

const [member, store, snap, wal] = ["data/member", "data/member/store", "data/member/snap", "data/member/wal"];
const [minuteMs, dayMs] = [60_000, 86_400_000];
const ids = { m1: "1156fe9175e39b97", m2: "ade1821063140735", singleCluster: "5e7087bc289a622" };
const peers = ["m2", "m3"].map((name) => ({ peerUrls: [peerUrlOf(name)], clientUrls: [`unix://${name}:2379`] }));

const mark = (name: string, content: Content = ""): Step => ({ write: `${member}/${name}`, content });
const unmark = (name: string): Step => ({ remove: `${member}/${name}` });
/** As releases up to 1.2 write it. */
const withoutChecksum = (content: object): string => `${JSON.stringify(content)}\n`;
/** If `text` is in a value, the JSON stays valid, and only the checksum shows the damage. */
const damage = (name: string, text: string): Step => ({ flip: `${member}/${name}`, at: text });
/** The backend still opens. */
const damageValue: Step = { flip: `${store}/000002.seg`, at: "value of new" };
/** The backend does not open. */
const damageBackend: Step = { flip: `${store}/MANIFEST-*`, at: 10 };
const damageWalEnd: Step = { appendGarbage: wal };

type Stage = readonly [name: string, steps: readonly Step[], outcome?: Outcome];

/** A row for a crash after each stage of a procedure. A stage has the steps of all earlier ones too. */
function crashAfterEach(procedure: Row, stages: readonly Stage[]): Row[] {
  return stages.map(([name, , outcome = procedure.outcome], index) => ({
    ...procedure,
    name: `${procedure.name}: ${name}`,
    steps: [...(procedure.steps ?? []), ...stages.slice(0, index + 1).flatMap(([, steps]) => steps)],
    outcome,
  }));
}

const healthy: Row[] = [
  { name: "no marker: a single member", base: "old", outcome: serves(oldData) },
  { name: "no marker: a single member with --wal-dir", base: "new", hasWalDir: true, outcome: serves(newData) },
  { name: "no marker: one of three members", base: "three", outcome: waitsForLeader() },
];

// REPLACING: `new` replaces `old`.

const [incoming, before] = ["etcd-incoming", "before-20270101T000000Z"];

function listReplacements(hasWalDir: boolean): Row[] {
  const name = hasWalDir ? "REPLACING with --wal-dir" : "REPLACING";
  const ifWalDir = <Item>(...items: Item[]): Item[] => (hasWalDir ? items : []);
  const journal = (labels: { keep?: string; use?: string }): Step => ({
    write: "data/REPLACING",
    content: ({ directory }) =>
      formatMarker({ parts: ifWalDir("wal-dir"), walDir: hasWalDir ? join(directory, "wal") : "", ...labels }),
  });
  const fill: Step[] = [
    { take: hasWalDir ? "{snap,store}" : "*", from: "new", into: `${member}.${incoming}` },
    ...ifWalDir<Step>({ take: "wal/*", from: "new", into: `wal/${incoming}` }),
  ];
  const begin = (keep: string, use: string): Step[] => [
    ...ifWalDir({ makeDirectory: `wal/${keep}` }, { makeDirectory: `wal/${use}` }),
    journal({ keep, use }),
  ];
  const memberOut = (label: string): Step => ({ rename: member, to: (path) => `${path}.${label}` });
  const walOut = (label: string): Step => ({ move: "wal/*.wal", into: `wal/${label}` });
  const memberIn = (label: string): Step => ({
    rename: `${member}.${label}`,
    to: (path) => path.slice(0, -label.length - 1),
  });
  const exchange = (keep: string, use: string): Stage[] => [
    ["before moving out", begin(keep, use)],
    ...ifWalDir<Stage>(["while moving out", [memberOut(keep)]]),
    ["after moving out", [hasWalDir ? walOut(keep) : memberOut(keep)]],
    ["before moving in", [journal({ use })]],
    ...ifWalDir<Stage>(["while moving in", [{ move: `wal/${use}/*`, into: "wal" }]]),
    ["after moving in", [memberIn(use)]],
    ["before cleaning up", [journal({})]],
  ];
  const replaced: Step[] = [
    ...fill,
    ...exchange(before, incoming).flatMap(([, steps]) => steps),
    { remove: `{data/REPLACING,wal/${incoming}}` },
  ];
  const [common, begun] = [{ base: "old", hasWalDir } as const, [...fill, ...begin(before, incoming)]];
  return [
    ...crashAfterEach({ ...common, name, outcome: serves(newData, { kept: both }) }, [
      ["before the journal is written", fill, serves(oldData)],
      ...exchange(before, incoming),
    ]),
    ...crashAfterEach(
      { ...common, name: `${name}, putting back`, steps: replaced, outcome: serves(oldData) },
      exchange(incoming, before),
    ),
    {
      ...common,
      name: `${name}: moving out has failed, and is being undone`,
      steps: [...begun, ...ifWalDir(memberOut(before)), journal({ use: before })],
      outcome: serves(oldData),
    },
    {
      ...common,
      name: `${name}: the data is being removed`,
      steps: begin("removed-20270101T000000Z", incoming),
      outcome: serves({ keys: [], revision: 1 }, { kept: both }),
    },
    {
      ...common,
      name: `${name}: damaged`,
      steps: [...begun, memberOut(before), { flip: "data/REPLACING", at: "2027" }],
      outcome: exits(/REPLACING is damaged/),
    },
    ...(hasWalDir
      ? [
          {
            ...common,
            name: `${name}: the WAL's disk is not mounted`,
            steps: [...begun, { move: "wal/*", into: "unmounted" }],
            outcome: exits(/does not exist; mount its disk/),
          },
          {
            ...common,
            name: `${name}: the start lacks that flag`,
            steps: begun,
            flags: ["--wal-dir="],
            outcome: exits(/start with --wal-dir/),
          },
        ]
      : [
          {
            ...common,
            name: `${name}: without a checksum`,
            steps: [
              ...fill,
              {
                write: "data/REPLACING",
                content: withoutChecksum({ parts: [], walDir: "", keep: before, use: incoming }),
              },
            ],
            outcome: serves(newData, { kept: both }),
          },
        ]),
  ];
}

// MOVED

const move = (name: "m1" | "m2"): Step =>
  mark("MOVED", formatMarker({ [ids[name]]: { from: [peerUrlOf(name)], to: [peerUrlOf("moved")] } }));

const moved: Row[] = [
  {
    name: "MOVED: a single member records its new peer URL",
    base: "old",
    steps: [move("m1")],
    flags: [`--initial-advertise-peer-urls=${peerUrlOf("moved")}`],
    isEventual: true,
    outcome: serves(oldData, { members: [peerUrlOf("moved")] }),
  },
  {
    name: "MOVED: one of three dials the new peer URL of another",
    base: "three",
    steps: [move("m2")],
    dials: "moved:2380",
    outcome: waitsForLeader(),
  },
  {
    name: "MOVED: damaged",
    base: "old",
    steps: [move("m1"), damage("MOVED", "moved")],
    outcome: exits(/MOVED is damaged/),
  },
];

// CONFLICT

const conflict = { cause: "the leader lacks its committed entry 10", peers };
const choosesHistory = waits("diverged", "choose-history");
const conflictEnds = { step: unmark("CONFLICT"), outcome: waitsForLeader() };
const inConflict = (name: string, steps: readonly Step[]): Row => {
  return { name: `CONFLICT: ${name}`, base: "three", steps, outcome: choosesHistory, afterwards: conflictEnds };
};

const conflicts: Row[] = [
  inConflict("until it is deleted", [mark("CONFLICT", formatMarker(conflict))]),
  inConflict("without a checksum, until it is deleted", [mark("CONFLICT", withoutChecksum(conflict))]),
  inConflict("damaged, until it is deleted", [mark("CONFLICT", formatMarker(conflict)), damage("CONFLICT", "leader")]),
  {
    name: "CONFLICT: --force-new-cluster chooses this history",
    base: "three",
    steps: [mark("CONFLICT", formatMarker(conflict))],
    flags: ["--force-new-cluster"],
    outcome: serves(oldData),
  },
];

// REPAIRING

const noFault = { cause: "a recorded fault", peers: [], discardsBackend: false, isDiverged: false, isLogLost: false };
const diverged = { ...noFault, peers, discardsBackend: true, isDiverged: true };
const logLost = { ...noFault, peers, isLogLost: true };
const pending = (content: object): Step => mark("REPAIRING", formatMarker(content));
const damagedPending = [pending(noFault), damage("REPAIRING", "recorded")];

const faults: Row[] = [
  {
    name: "REPAIRING: diverged",
    base: "three",
    steps: [pending(diverged)],
    outcome: waits("repairing", "start-others", "salvage"),
    changedTo: waits("repairing", "start-others", "salvage", "replace"),
  },
  {
    name: "REPAIRING: diverged, without a checksum",
    base: "three",
    steps: [mark("REPAIRING", withoutChecksum(diverged))],
    outcome: waits("repairing", "start-others", "salvage"),
    changedTo: waits("repairing", "start-others", "salvage", "replace"),
  },
  {
    name: "REPAIRING: diverged, with repair off",
    base: "three",
    steps: [pending(diverged)],
    flags: ["--auto-repair=false"],
    outcome: waits("diverged", "enable-repair"),
  },
  {
    name: "REPAIRING: diverged, with --force-new-cluster",
    base: "three",
    steps: [pending(diverged)],
    flags: ["--force-new-cluster"],
    outcome: serves(oldData),
  },
  {
    name: "REPAIRING: log lost",
    base: "three",
    steps: [pending(logLost)],
    outcome: waits("repairing", "start-others", "salvage"),
    changedTo: waits("repairing", "start-others", "salvage", "replace"),
  },
  {
    name: "REPAIRING: log lost, on a single member",
    base: "new",
    steps: [pending({ ...logLost, peers: [] })],
    outcome: exits(/a recorded fault.*ACCEPT-LOSS-10/),
  },
  {
    name: "REPAIRING: damaged",
    base: "three",
    steps: damagedPending,
    outcome: waits("repairing", "start-others", "salvage"),
    changedTo: waits("repairing", "start-others", "salvage", "replace"),
  },
  {
    name: "REPAIRING: damaged, on a single member",
    base: "new",
    steps: damagedPending,
    outcome: exits(/REPAIRING is damaged/),
  },
];

/** The replacements are the backend of `new` and the WAL of `rebuilt`. Nothing else could give the member that data. */
function listInstalls(parts: readonly Part[]): Row[] {
  const [discardsBackend, isLogLost] = [parts.includes("backend"), parts.includes("wal")];
  const ifBackend = <Item>(...items: Item[]): Item[] => (discardsBackend ? items : []);
  const ifWal = <Item>(...items: Item[]): Item[] => (isLogLost ? items : []);
  const identity = isLogLost ? { memberId: ids.m1, clusterId: ids.singleCluster } : undefined;
  const journal = (install: string): object => ({ ...noFault, discardsBackend, isLogLost, identity, install });
  const staged = [
    ...ifBackend<Step>(damageBackend, { take: "store/*", from: "new", into: `${store}/repaired` }),
    ...ifWal<Step>(
      damageWalEnd,
      { take: "snap/*", from: "rebuilt", into: `${snap}/repaired` },
      { take: "wal/*", from: "rebuilt", into: `${wal}/repaired` },
    ),
  ];
  const moveIn = (directory: string, files = "*"): Step => ({
    move: `${directory}/repaired/${files}`,
    into: directory,
  });
  const name = `REPAIRING, installing ${parts.join(" and ")}`;
  const base = !isLogLost ? "rebuilt" : discardsBackend ? "old" : "new";
  const outcome = serves(newData, { repairs: 1, kept: parts });
  const uncounted = serves(newData, { kept: parts });
  const unsafe = exits(isLogLost ? /may have lost acknowledged writes/ : /no intact copy is available/);
  const rows = crashAfterEach({ name, base, outcome }, [
    ["out, not begun", [...staged, pending(journal("out"))]],
    ...ifBackend<Stage>(["out, half of the backend", [{ move: `${store}/{*.seg,CURRENT}`, into: `${store}.damaged` }]]),
    ...ifBackend<Stage>(["out, the backend", [{ move: `${store}/!(repaired)`, into: `${store}.damaged` }]]),
    ...ifWal<Stage>(["out, the WAL", [{ rename: `${wal}/*.wal`, to: (path) => `${path}.damaged` }]]),
    ["in, not begun", [pending(journal("in"))]],
    ...ifBackend<Stage>(["in, half of the backend", [moveIn(store, "{*.seg,CURRENT}")]]),
    ...ifWal<Stage>(["in, all but the WAL", [...ifBackend(moveIn(store)), moveIn(snap)]]),
    ["in, all files", [moveIn(isLogLost ? wal : store)]],
    ["finished", [pending(noFault)], uncounted],
  ]);
  const halfIn = rows.find((row) => /in, (half|all but)/.test(row.name))!.steps!;
  return [
    ...rows,
    {
      name: `${name}: in, without a checksum`,
      base,
      steps: [...halfIn, mark("REPAIRING", withoutChecksum(journal("in")))],
      outcome,
    },
    {
      name: `${name}: in, damaged`,
      base,
      steps: [...halfIn, damage("REPAIRING", "recorded")],
      outcome: exits(/Cannot/),
    },
    { name: `${name}: before the journal is written`, base, steps: staged, outcome: { ...unsafe, kept: both } },
  ];
}

// REPAIRS

function history(agesInDays: readonly number[], more: object = {}): Step {
  return mark("REPAIRS", ({ nowMs }) => {
    const repairs = agesInDays.map((days) => ({ atMs: nowMs - days * dayMs, cause: "an earlier fault" }));
    return formatMarker({ repairs, ownsAlarm: false, ...more });
  });
}

const atLimit = history([3, 2, 1]);
const replayed = (repairs: number): Outcome => serves(oldData, { repairs, kept: ["backend"] });

const histories: Row[] = [
  {
    name: "REPAIRS: only those of the last 7 days count",
    base: "old",
    steps: [history([8, 6, 1])],
    outcome: serves(oldData, { repairs: 2 }),
  },
  {
    name: "REPAIRS: below the limit, a damaged backend is repaired",
    base: "old",
    steps: [history([8, 2, 1]), damageBackend],
    outcome: replayed(3),
  },
  {
    name: "REPAIRS: at the limit, a single member with a damaged backend, until it is deleted",
    base: "old",
    steps: [atLimit, damageBackend],
    outcome: exits(/the disk is probably failing.*rm \S+REPAIRS/),
    afterwards: { step: unmark("REPAIRS"), outcome: replayed(1) },
  },
  {
    name: "REPAIRS: at the limit, one of three with a damaged backend, until it is deleted",
    base: "three",
    steps: [atLimit, damageBackend],
    outcome: waits("failing-disk", "allow-repairs", "replace"),
    afterwards: { step: unmark("REPAIRS"), outcome: waitsForLeader({ kept: both }) },
  },
  {
    name: "REPAIRS: beyond the limit with intact data, until it is deleted",
    base: "old",
    steps: [history([4, 3, 2, 1])],
    outcome: serves(oldData, { state: "failing-disk", repairs: 4 }),
    afterwards: { step: unmark("REPAIRS"), outcome: serves(oldData) },
  },
  {
    name: "REPAIRS: damaged at the limit, a damaged backend is repaired",
    base: "old",
    steps: [atLimit, damage("REPAIRS", "earlier"), damageBackend],
    outcome: replayed(1),
  },
  {
    name: "REPAIRS: the term of a rebuilt WAL, as releases up to 1.3 keep it",
    base: "three",
    steps: [history([1], { incompleteInTerm: 3 })],
    outcome: waitsForLeader({ hasAllEntries: false }),
  },
];

// WAL-REBUILT and ACCEPT-LOSS. The last entries of `three` and `new` have the index 10, the former in term 2.

const losses: Row[] = [
  { name: "WAL-REBUILT: a single member after an accepted loss", base: "rebuilt", outcome: serves(newData) },
  {
    name: "WAL-REBUILT: the WAL has no entry of that term, also once REPAIRS is deleted",
    base: "three",
    steps: [mark("WAL-REBUILT-3"), history([1], { incompleteInTerm: 3 })],
    outcome: waitsForLeader({ hasAllEntries: false }),
    afterwards: { step: unmark("REPAIRS"), outcome: waitsForLeader({ hasAllEntries: false }) },
  },
  {
    name: "WAL-REBUILT: its content does not matter",
    base: "three",
    steps: [mark("WAL-REBUILT-3", "garbage")],
    outcome: waitsForLeader({ hasAllEntries: false }),
  },
  {
    name: "WAL-REBUILT: the WAL has an entry of that term",
    base: "three",
    steps: [mark("WAL-REBUILT-2")],
    outcome: waitsForLeader(),
  },
  {
    name: "ACCEPT-LOSS: for the last readable entry",
    base: "new",
    steps: [damageWalEnd, mark("ACCEPT-LOSS-10")],
    outcome: serves(newData, { repairs: 1, kept: ["wal"] }),
    changedTo: serves(newData, { repairs: 1, kept: ["wal"], revision: raised }),
  },
  {
    name: "ACCEPT-LOSS: for another index",
    base: "new",
    steps: [damageWalEnd, mark("ACCEPT-LOSS-9")],
    outcome: exits(/may have lost acknowledged writes.*ACCEPT-LOSS-10/),
  },
  {
    name: "ACCEPT-LOSS: with an intact WAL",
    base: "new",
    steps: [mark("ACCEPT-LOSS-10")],
    outcome: serves(newData),
  },
  {
    name: "ACCEPT-LOSS: one of three waits for the others",
    base: "three",
    steps: [damageWalEnd, mark("ACCEPT-LOSS-10")],
    outcome: waits("repairing", "start-others", "salvage"),
    changedTo: waits("repairing", "start-others", "salvage", "replace"),
  },
];

// RECOVER and RECOVERING

function request(name: string, { lastIndex = 10, leftMs = 60 * minuteMs } = {}): Step {
  return mark(name, ({ nowMs }) => formatMarker({ lastTerm: 2, lastIndex, expiresAtMs: nowMs + leftMs }));
}

const recovered = { outcome: serves(oldData), changedTo: serves({ ...oldData, revision: raised }) };
const ignored = { outcome: waitsForLeader() };

const recoveries: Row[] = [
  { name: "RECOVER: valid", steps: [request("RECOVER")], ...recovered },
  { name: "RECOVER: expired", steps: [request("RECOVER", { leftMs: -minuteMs })], ...ignored },
  { name: "RECOVER: the log has grown since", steps: [request("RECOVER", { lastIndex: 9 })], ...ignored },
  { name: "RECOVER: damaged", steps: [request("RECOVER"), damage("RECOVER", "0,")], ...ignored },
  { name: "RECOVERING: the log is unchanged", steps: [request("RECOVERING")], ...recovered },
  {
    name: "RECOVERING: expired, the log is unchanged",
    steps: [request("RECOVERING", { leftMs: -minuteMs })],
    ...ignored,
  },
  {
    name: "RECOVERING: expired, the log has changed",
    steps: [request("RECOVERING", { lastIndex: 9, leftMs: -minuteMs })],
    ...recovered,
  },
  {
    name: "RECOVERING: damaged",
    steps: [request("RECOVERING"), damage("RECOVERING", "0,")],
    outcome: { ...exits(/RECOVERING is damaged/), kept: ["wal"] as const },
    changedTo: exits(/RECOVERING is damaged/),
  },
  {
    name: "RECOVER: with CONFLICT",
    steps: [request("RECOVER"), mark("CONFLICT", formatMarker(conflict))],
    outcome: choosesHistory,
  },
  {
    name: "RECOVERING: with CONFLICT",
    steps: [request("RECOVERING"), mark("CONFLICT", formatMarker(conflict))],
    ...recovered,
  },
].map((row) => ({ base: "three", ...row }));

// QUOTA-ALARM. The start has the default quota, so there is room again.

const autoDisarm = ["--auto-disarm-quota-alarm"];

const quotas: Row[] = [
  { name: "QUOTA-ALARM: the alarm ends", base: "full", flags: autoDisarm, isEventual: true, outcome: serves(fullData) },
  {
    name: "QUOTA-ALARM: without it, the alarm stays",
    base: "full",
    steps: [unmark("QUOTA-ALARM")],
    flags: autoDisarm,
    logs: /the NOSPACE alarm stays/,
    outcome: serves(fullData, { alarms: ["NOSPACE"] }),
  },
];

// The markers of the backend.

const numbered: Step = { move: `${store}/*`, into: `${store}/1` };
const successor = (number: number): Step => ({ take: "store/*", from: "new", into: `${store}/${number}` });
/** The WAL of `old` is replaced by one that begins at the index of the successor, as after a leader's snapshot. */
const snapshotSaved: Step[] = [
  { remove: `${member}/{wal,snap}` },
  { take: "{wal,snap}", from: "rebuilt", into: member },
];

const backends: Row[] = [
  { name: "IN-USE: valid", base: "rebuilt", steps: [numbered, mark("store/IN-USE", "1\n")], outcome: serves(newData) },
  {
    name: "IN-USE: the replaced database is still there",
    base: "old",
    steps: [...snapshotSaved, successor(1), mark("store/IN-USE", "1\n")],
    outcome: serves(newData),
  },
  {
    name: "IN-USE: damaged, with one database",
    base: "rebuilt",
    steps: [numbered, mark("store/IN-USE", "q\n")],
    outcome: serves(newData),
  },
  {
    name: "IN-USE: damaged, with two databases",
    base: "rebuilt",
    steps: [numbered, successor(2), mark("store/IN-USE", "q\n")],
    outcome: exits(/IN-USE: expected the number of a database/),
  },
  {
    name: "IN-USE: missing",
    base: "rebuilt",
    steps: [numbered],
    outcome: exits(/IN-USE: expected the number of a database/),
  },
  {
    name: "PREPARED: the WAL has its snapshot",
    base: "old",
    steps: [...snapshotSaved, successor(1), mark("store/PREPARED", "1\n")],
    outcome: serves(newData),
  },
  {
    name: "PREPARED: the WAL lacks its snapshot",
    base: "old",
    steps: [successor(1), mark("store/PREPARED", "1\n")],
    outcome: serves(oldData),
  },
  {
    name: "PREPARED: damaged, the WAL has its snapshot",
    base: "old",
    steps: [...snapshotSaved, successor(1), mark("store/PREPARED", "q\n")],
    outcome: exits(/but the WAL starts after index 10/),
  },
  { name: "VERIFY: the values are intact", base: "new", steps: [mark("store/VERIFY")], outcome: serves(newData) },
  {
    name: "VERIFY: a damaged value is repaired before it is read",
    base: "new",
    steps: [damageValue, mark("store/VERIFY")],
    outcome: serves(newData, { repairs: 1, kept: ["backend"] }),
  },
  {
    name: "VERIFY: a damaged value that cannot be repaired is reported before it is read",
    base: "rebuilt",
    steps: [damageValue, mark("store/VERIFY")],
    isEventual: true,
    outcome: serves(newData, { state: "damaged", keys: [], alarms: ["CORRUPT"] }),
  },
];

export const rows: readonly Row[] = [
  ...healthy,
  ...listReplacements(false),
  ...listReplacements(true),
  ...moved,
  ...conflicts,
  ...faults,
  ...listInstalls(["backend"]),
  ...listInstalls(["wal"]),
  ...listInstalls(both),
  ...histories,
  ...losses,
  ...recoveries,
  ...quotas,
  ...backends,
];
