// What `npm start` shows on a terminal instead of the member's JSON log: how to reach it, and any warning or error.
import { resolve } from "node:path";

interface Entry {
  readonly level: string;
  readonly msg: string;
}

/** The entry "effective settings". */
interface SettingsEntry extends Entry {
  readonly given: Readonly<Record<string, { readonly value: string }>>;
  readonly default: Readonly<Record<string, string>>;
}

const standardFields = new Set(["level", "ts", "caller", "msg"]);

/** Whoever has configured the log wants to see it as it is. A configuration file may do so too. */
export function isLogConfigured(args: readonly string[], env: NodeJS.ProcessEnv): boolean {
  const isVariable = (name: string) => /^ETCD_(LOG|DEBUG$|CONFIG_FILE$)/.test(name);
  return args.some((arg) => /^--?(log|debug|config-file)/.test(arg)) || Object.keys(env).some(isVariable);
}

function parseEntry(line: string): Entry | undefined {
  try {
    const entry = JSON.parse(line);
    return typeof entry?.msg === "string" ? entry : undefined;
  } catch {
    return undefined;
  }
}

function formatEntry(entry: Entry): string {
  const fields = Object.entries(entry)
    .filter(([name]) => !standardFields.has(name))
    .map(([name, value]) => ` ${name}=${JSON.stringify(value)}`);
  return `${entry.level}: ${entry.msg}${fields.join("")}`;
}

function formatReady(
  settings: SettingsEntry,
  { role, cwd }: { readonly role: string; readonly cwd: string },
): string[] {
  const read = (name: string) => settings.given[name]?.value ?? settings.default[name]!;
  const urls = read("listen-client-urls").split(",");
  return [
    `The ${role} is ready at ${urls.join(" and ")}`,
    `Data directory: ${resolve(cwd, read("data-dir"))}`,
    `Try: curl ${urls[0]}/health`,
    "Stop it with Ctrl-C. For the whole log: npm start -- --log-level info",
  ];
}

/** Returns a function from a line of the log to the lines to print. `cwd` is the member's working directory. */
export function createTerminalLog(cwd: string): (line: string) => string[] {
  let settings: SettingsEntry | undefined;
  return (line) => {
    const entry = parseEntry(line);
    if (entry === undefined) return [line];
    if (entry.level !== "info") return [formatEntry(entry)];
    if (entry.msg === "effective settings") settings = entry as SettingsEntry;
    const verb = /^ready to (serve|forward) client requests$/.exec(entry.msg)?.[1];
    if (verb !== undefined) return formatReady(settings!, { role: verb === "serve" ? "member" : "proxy", cwd });
    // The gRPC proxy and the gateway log no settings, and have few lines.
    return settings === undefined && entry.msg !== "starting an etcd server" ? [formatEntry(entry)] : [];
  };
}
