// The pages of docs/reference on the commands and flags of the appliance's tools that no upstream release has.
import { readFileSync } from "node:fs";
import { etcdctl } from "../../src/bin/etcdctl/commands.ts";
import { etcdutl } from "../../src/bin/etcdutl/commands.ts";
import { type Command, commandPath, flagsOf } from "../../src/platform/cli/command.ts";
import { type Flag, formatDefault } from "../../src/platform/cli/flag.ts";
import { inventoryFile, inventoryVersions } from "../conformance/inventory/lines.ts";

type Path = readonly Command[];

/** `etcdctl member add` and `etcdctl member add --learner` */
const upstream = new Set(
  inventoryVersions.flatMap((version) => {
    const lines = readFileSync(inventoryFile(version), "utf8").matchAll(/^(?:command (.*)|flag (.*? --\S+))/gm);
    return [...lines].map(([, command, flag]) => command ?? flag);
  }),
);

const generated = `<!-- Generated from the command tables; do not edit. To regenerate:
REWRITE_DOCS=1 npm test -- test/manual/command-reference.quick.test.ts -->`;

function listPaths(path: Path): Path[] {
  const below = (path.at(-1)!.commands ?? []).filter(({ hidden, name }) => !hidden && name !== "help");
  return [path, ...below.flatMap((command) => listPaths([...path, command]))];
}

/** Without `--help` and the program's global flags. */
function listFlags(path: Path): Flag[] {
  const shared = path.slice(1, -1).flatMap(({ sharedFlags = [] }) => sharedFlags);
  return [...flagsOf(path).own, ...shared].filter(({ name, hidden }) => name !== "help" && !hidden);
}

function escapeText(text: string): string {
  return text.replace(/[<*|]/g, "\\$&");
}

function formatFlag(flag: Flag, label = `--${flag.name}`): string {
  const initial = flag.initial === undefined ? "" : `\`${formatDefault(flag)}\``;
  const help = escapeText(flag.help);
  return `| \`${label}${flag.kind === "bool" ? "" : ` ${flag.kind}`}\` | ${initial} | ${help} |`;
}

function formatFlagTable(rows: readonly string[]): string[] {
  return rows.length === 0 ? [] : [["| Flag | Default | Meaning |", "|---|---|---|", ...rows].join("\n")];
}

/** The rows that several commands share. If a flag has several forms, only the most frequent one is common. */
function findCommonRows(paths: readonly Path[]): string[] {
  const byName = Map.groupBy(paths.flatMap(listFlags), ({ name }) => name);
  return [...byName.values()].flatMap((flags) => {
    const forms = [...Map.groupBy(flags, (flag) => formatFlag(flag))];
    const [row, uses] = forms.sort(([, a], [, b]) => b.length - a.length)[0]!;
    return uses.length > 1 ? [row] : [];
  });
}

function formatCommand(path: Path, commonRows: readonly string[]): string[] {
  const { short, long, operands } = path.at(-1)!;
  const { common = [], own = [] } = Object.groupBy(listFlags(path), (flag) =>
    commonRows.includes(formatFlag(flag)) ? "common" : "own",
  );
  const commonNames = common.map(({ name }) => `\`--${name}\``).join(", ");
  const commonText = `[Common flags](#common-flags): ${commonNames}.`.replace(/(?=.{121})(.{1,120}) /g, "$1\n");
  return [
    `## ${commandPath(path)}`,
    `\`${[commandPath(path), operands ?? ""].join(" ").trimEnd()}\``,
    `${escapeText(short)}.`,
    ...(long === undefined ? [] : [escapeText(long.trimEnd())]),
    ...formatFlagTable(own.map((flag) => formatFlag(flag))),
    ...(common.length === 0 ? [] : [commonText]),
  ];
}

/** The inventory lists a flag that subcommands inherit only with their parent. */
function isUpstreamFlag(path: Path, name: string): boolean {
  return path.some((_, at) => upstream.has(`${commandPath(path.slice(0, at + 1))} --${name}`));
}

function formatAddedFlags(paths: readonly Path[]): string[] {
  const rows = paths.flatMap((path) =>
    listFlags(path)
      .filter(({ name }) => !isUpstreamFlag(path, name))
      .map((flag) => formatFlag(flag, `${commandPath(path.slice(1))} --${flag.name}`)),
  );
  return rows.length === 0 ? [] : ["## Flags added to upstream's commands", ...formatFlagTable(rows)];
}

function formatPage(opening: string, paths: readonly Path[]): string {
  const runnable = paths.filter((path) => path.at(-1)!.load !== undefined);
  const isAdded = (path: Path): boolean => !upstream.has(commandPath(path));
  const added = runnable.filter(isAdded);
  const commonRows = findCommonRows(added);
  const commands = added.flatMap((path) => formatCommand(path, commonRows));
  const common = ["## Common flags", ...formatFlagTable(commonRows.toSorted())];
  const flags = formatAddedFlags(runnable.filter((path) => !isAdded(path)));
  return `${[opening, generated, ...commands, ...common, ...flags].join("\n\n")}\n`;
}

const etcdctlOpening = `# Added etcdctl commands

The appliance's \`etcdctl\` has the commands and global flags of upstream, which \`etcdctl --help\` lists. This page covers
its additions for backups and inspection. See also the commands for [clusters](etcdctl-cluster.md) and
[certificates](etcdctl-certs.md), [etcdutl](etcdutl.md), and [their use in scripts](repeating.md).`;

const clusterOpening = `# Added etcdctl commands for clusters

These commands set up machines, and change a cluster's members, proxies and users. See also the commands for
[certificates](etcdctl-certs.md), the [other added commands](etcdctl.md), and [their use in scripts](repeating.md).`;

const certsOpening = `# Added etcdctl commands for certificates

These commands manage the cluster's CA, as [the TLS guide](../how-to/tls.md) describes.`;

const etcdutlOpening = `# Added etcdutl commands

\`etcdutl\` works on snapshots and on the data directories of stopped members. This page covers what the appliance adds to
upstream's commands, which \`etcdutl --help\` lists. See also [their use in scripts](repeating.md).`;

/** Pages by their file names. */
export function formatReference(): Record<string, string> {
  const paths = listPaths([etcdctl]);
  const pages: Record<string, string> = { init: "cluster", cluster: "cluster", auth: "cluster", certs: "certs" };
  const {
    cluster = [],
    certs = [],
    others = [],
  } = Object.groupBy(paths, (path) => pages[path[1]?.name ?? ""] ?? "others");
  return {
    "etcdctl.md": formatPage(etcdctlOpening, others),
    "etcdctl-cluster.md": formatPage(clusterOpening, cluster),
    "etcdctl-certs.md": formatPage(certsOpening, certs),
    "etcdutl.md": formatPage(etcdutlOpening, listPaths([etcdutl])),
  };
}
