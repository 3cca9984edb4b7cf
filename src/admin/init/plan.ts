// What to set up, and the resulting settings.
import { isIP } from "node:net";
import { badArguments, CliError, type CliIo, exitCodes, type FlagValues } from "../../platform/cli/index.ts";
import { serviceFiles } from "../../platform/config/index.ts";
import { certificateDirectory, filesIn, tlsSettings } from "../certs/host-settings.ts";

export interface Host {
  readonly name: string;
  /** An IP address, or a name that the other machines can resolve. */
  readonly address: string;
}

interface SinglePlan extends Place {
  readonly kind: "single";
  /** Undefined: listens on localhost only. */
  readonly address: string | undefined;
}

export interface ClusterPlan extends Place {
  readonly kind: "cluster";
  /** All members; `name` is one of them. */
  readonly hosts: readonly Host[];
  readonly token: string;
}

export interface JoinPlan extends Place {
  readonly kind: "join";
  readonly address: string;
  readonly learner: boolean;
  /** Whether to add it to the cluster now. */
  readonly add: boolean;
}

export type Plan = SinglePlan | ClusterPlan | JoinPlan | ProxyPlan;

export function singleSettings(plan: SinglePlan): ConfValues {
  const { name, dataDir, address, ports } = plan;
  const localPeerUrl = url(plan, { host: "localhost", port: ports.peer });
  // With an address others can join: a peer URL on localhost would be of no use to them.
  const peers: Pair[] =
    address === undefined
      ? [
          ["ETCD_LISTEN_PEER_URLS", localPeerUrl],
          ["ETCD_INITIAL_ADVERTISE_PEER_URLS", localPeerUrl],
        ]
      : peerSettings(plan, address);
  return new Map([
    ["ETCD_NAME", name],
    ["ETCD_DATA_DIR", dataDir],
    ...clientSettings(plan, address ?? "localhost"),
    ...peers,
    ...certificateSettings(plan, name),
  ]);
}

/** The settings for any machine of the cluster. */
export function clusterSettings(plan: ClusterPlan, { name, address }: Host): ConfValues {
  const { dataDir, hosts, ports, token } = plan;
  const peerUrlOf = (host: Host) => url(plan, { host: host.address, port: ports.peer });
  return new Map([
    ["ETCD_NAME", name],
    ["ETCD_DATA_DIR", dataDir],
    ...clientSettings(plan, address),
    ...peerSettings(plan, address),
    ["ETCD_INITIAL_CLUSTER", hosts.map((host) => `${host.name}=${peerUrlOf(host)}`).join(",")],
    ["ETCD_INITIAL_CLUSTER_TOKEN", token],
    ["ETCD_INITIAL_CLUSTER_STATE", "new"],
    ...certificateSettings(plan, name),
  ]);
}

/** @param initialCluster - All members including this one, as `name=URL,name=URL`. */
export function joinSettings(plan: JoinPlan, initialCluster: string): ConfValues {
  const { name, dataDir, address } = plan;
  return new Map([
    ["ETCD_NAME", name],
    ["ETCD_DATA_DIR", dataDir],
    ...clientSettings(plan, address),
    ...peerSettings(plan, address),
    ["ETCD_INITIAL_CLUSTER", initialCluster],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
    ...certificateSettings(plan, name),
  ]);
}

type Pair = readonly [string, string];

function clientSettings(place: Place, address: string): Pair[] {
  return [
    ["ETCD_LISTEN_CLIENT_URLS", clientListeners(place, address)],
    ["ETCD_ADVERTISE_CLIENT_URLS", url(place, { host: address, port: place.ports.client })],
  ];
}

function peerSettings(place: Place, address: string): Pair[] {
  const peerUrl = (host: string) => url(place, { host, port: place.ports.peer });
  return [
    ["ETCD_LISTEN_PEER_URLS", peerUrl(isIP(address) === 0 ? "0.0.0.0" : address)],
    ["ETCD_INITIAL_ADVERTISE_PEER_URLS", peerUrl(address)],
  ];
}

function certificateSettings({ certificates }: Place, name: string): Pair[] {
  return certificates === undefined ? [] : tlsSettings(filesIn(certificates, name));
}

// The plan from flags, each checked separately; `etcd --check-config` checks their combination.

const kinds = ["single", "cluster", "join", "proxy"] as const;
const wholeKinds = ["single", "join", "proxy"] as const;
const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;
const hostPattern = /^(?!-)[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*\.?$/;
/** More members make every write slower without more safety (etcd's FAQ recommends at most 7). */
const hostsMax = 15;
const portMax = 65_535;

/** Whether the flags define what to set up. */
export function isPlanned(flags: FlagValues): boolean {
  return flags.text("cluster") !== "" || wholeKinds.some((kind) => flags.bool(kind));
}

/**
 * @param makeToken - For a new cluster without one.
 * @throws {CliError} saying which flag is wrong, and what is allowed
 */
export function readPlan(flags: FlagValues, makeToken: () => string): Plan {
  const chosen = kinds.filter((kind) => (kind === "cluster" ? flags.text(kind) !== "" : flags.bool(kind)));
  if (chosen.length !== 1) {
    const given = chosen.length === 0 ? "none is given" : `given: --${chosen.join(", --")}`;
    throw badArguments(`one of --single, --cluster, --join and --proxy is needed; ${given}`);
  }
  rejectUnused(flags, chosen[0]!);
  const dataDir = flags.text("data-dir");
  if (!dataDir.startsWith("/")) {
    throw badArguments(`--data-dir must be an absolute path: ${JSON.stringify(dataDir)}`);
  }
  const ports = readPorts(flags);
  const place = { dataDir, ports, certificates: certificatesFor(flags) };
  const address = flags.text("address");
  if (address !== "") checkAddress("--address", address);
  switch (chosen[0]!) {
    case "single":
      return {
        kind: "single",
        name: readName(flags, "default"),
        ...place,
        address: address === "" || address === "localhost" ? undefined : address,
      };
    case "cluster": {
      const hosts = parseHosts(flags.text("cluster"));
      const name = readName(flags, hosts.find((host) => host.address === address)?.name ?? "");
      if (!hosts.some((host) => host.name === name)) {
        const names = hosts.map((host) => host.name).join(", ");
        throw badArguments(`--name must be one of --cluster (${names}): ${JSON.stringify(name)}`);
      }
      const token = flags.text("token") || makeToken();
      return { kind: "cluster", name, ...place, hosts, token };
    }
    case "proxy":
      return readProxyPlan(flags, {
        name: readName(flags, "default"),
        ...place,
        address: address === "" || address === "localhost" ? undefined : address,
      });
    case "join":
      if (address === "") throw badArguments("--join needs --address: how others reach this machine");
      return {
        kind: "join",
        name: readName(flags, ""),
        ...place,
        address,
        learner: flags.bool("learner"),
        add: flags.bool("add"),
      };
  }
}

/** The file that the unit reads. */
export const serviceFile: string = serviceFiles[0]!;

/** Printed settings are for the default file. */
function certificatesFor(flags: FlagValues): string | undefined {
  if (!flags.bool("tls")) return undefined;
  const file = flags.text("file");
  return certificateDirectory(file === "-" ? serviceFile : file);
}

/** Refuses flags that would have no effect. */
function rejectUnused(flags: FlagValues, kind: (typeof kinds)[number]): void {
  const used: Readonly<Record<string, readonly string[]>> = {
    add: ["join"],
    learner: ["join"],
    token: ["cluster"],
    "other-hosts": ["cluster"],
    readonly: ["proxy"],
    yes: [],
    "dry-run": [],
    wait: [],
  };
  for (const [flag, by] of Object.entries(used)) {
    if (!flags.isGiven(flag) || by.includes(kind)) continue;
    if (by.length === 0 && flags.text("replace") !== "") continue;
    const wanted = by.length === 0 ? ["from", "replace"] : by;
    throw badArguments(`--${flag} goes with --${wanted.join(" and --")}, not with --${kind}`);
  }
}

function readName(flags: FlagValues, fallback: string): string {
  const name = flags.text("name") || fallback;
  if (name === "") throw badArguments("--name is needed: the member's name in the cluster");
  return checkedName("--name", name);
}

function checkedName(where: string, name: string): string {
  if (namePattern.test(name)) return name;
  const allowed = "letters, digits, dots, dashes and underscores";
  throw badArguments(`${where} must be a name of ${allowed}: ${JSON.stringify(name)}`);
}

function checkAddress(where: string, address: string): void {
  if (isIP(address) !== 0) {
    if (address !== "0.0.0.0" && address !== "::") return;
    throw badArguments(`${where} must be one machine's address, not that of all: ${address}`);
  }
  if (hostPattern.test(address) && !/^[\d.]+$/.test(address)) return;
  const allowed = "an IP address or a host name, without a port";
  throw badArguments(`${where} must be ${allowed}: ${JSON.stringify(address)}`);
}

/** `m1=10.0.0.1,m2=10.0.0.2` @throws {CliError} */
export function parseHosts(text: string, where = "--cluster"): Host[] {
  const hosts = text.split(",").map((pair): Host => {
    const [name = "", address = "", ...more] = pair.trim().split("=");
    if (name === "" || address === "" || more.length > 0) {
      throw badArguments(`${where} must be NAME=ADDRESS,...: ${JSON.stringify(pair)}`);
    }
    checkAddress(`the address of ${name} in ${where}`, address);
    return { name: checkedName(`a name in ${where}`, name), address };
  });
  for (const key of ["name", "address"] as const) {
    const twice = hosts.find((host, at) => hosts.findIndex((o) => o[key] === host[key]) !== at);
    if (twice !== undefined) throw badArguments(`${where} has ${twice[key]} twice`);
  }
  if (hosts.length > hostsMax) {
    throw badArguments(`${where} has ${hosts.length} members, at most ${hostsMax} are allowed`);
  }
  return hosts;
}

export function readPorts(flags: FlagValues): Ports {
  const [client, peer] = ["client-port", "peer-port"].map((flag) => {
    const port = flags.number(flag);
    if (port >= 1 && port <= portMax) return port;
    throw badArguments(`--${flag} must be from 1 to ${portMax}: ${port}`);
  }) as [number, number];
  if (client === peer) throw badArguments(`--client-port and --peer-port must differ: ${client}`);
  return { client, peer };
}

// Asks at a terminal what to set up, and sets the corresponding flags.

/** Wrong answers to one question before giving up: standard input may not be a person. */
const attemptsMax = 5;

interface Question {
  readonly text: string;
  /** Used for an empty answer. */
  readonly fallback?: string;
  /** @throws {CliError} saying what is allowed */
  check?(response: string): void;
}

/**
 * Questions are printed to standard error, as the file may go to standard output.
 * @throws {CliError} at the end of the input
 */
export async function ask(io: CliIo, { text, fallback, check }: Question): Promise<string> {
  const shown = fallback === undefined ? `${text}: ` : `${text} [${fallback}]: `;
  for (let attempt = 1; ; attempt++) {
    io.stderr.write(shown);
    const line = await io.stdin.readLine();
    if (line === undefined) throw new CliError(exitCodes.interrupted, "the questions were not answered");
    const response = line.trim() || (fallback ?? "");
    try {
      if (response === "") throw badArguments("an answer is needed");
      check?.(response);
      return response;
    } catch (error) {
      if (!(error instanceof CliError) || attempt === attemptsMax) throw error;
      io.stderr.write(`${error.message}\n`);
    }
  }
}

/** @throws {CliError} */
export async function askPlan(io: CliIo, flags: FlagValues): Promise<void> {
  if (!flags.isGiven("tls")) {
    const text = "Encrypt connections and accept only clients and members with a certificate (TLS)? yes or no";
    const response = await ask(io, { text, fallback: "yes", check: oneOf("yes", "no") });
    flags.set("tls", String(response === "yes"));
  }
  const kind = await ask(io, {
    text: "What is to be set up? 1: a member alone, 2: a new cluster, 3: a member of a running cluster",
    fallback: "1",
    check: oneOf("1", "2", "3"),
  });
  if (kind === "1") await askSingle(io, flags);
  else if (kind === "2") await askCluster(io, flags);
  else await askJoin(io, flags);
  await askInto("data-dir", { io, flags }, { text: "Directory for the data" });
}

interface Asked {
  readonly io: CliIo;
  readonly flags: FlagValues;
}

/** Skips questions that flags have answered. */
async function askInto(flag: string, { io, flags }: Asked, question: Question): Promise<void> {
  if (flags.isGiven(flag)) return;
  const initial = flags.text(flag);
  const withInitial = initial === "" ? question : { fallback: initial, ...question };
  flags.set(flag, await ask(io, withInitial));
}

async function askSingle(io: CliIo, flags: FlagValues): Promise<void> {
  flags.set("single", "true");
  const asked = { io, flags };
  await askInto("name", asked, { ...nameQuestion, fallback: "default" });
  await askInto("address", asked, {
    text: "Address by which clients reach this machine (localhost: none from elsewhere)",
    fallback: "localhost",
    check: (response) => checkAddress("the address", response),
  });
}

async function askCluster(io: CliIo, flags: FlagValues): Promise<void> {
  await askInto(
    "cluster",
    { io, flags },
    { text: "All members, as NAME=ADDRESS,NAME=ADDRESS", check: (response) => void parseHosts(response) },
  );
  const names = parseHosts(flags.text("cluster")).map(({ name }) => name);
  await askInto(
    "name",
    { io, flags },
    { text: `Which of them is this machine (${names.join(", ")})`, check: oneOf(...names) },
  );
}

async function askJoin(io: CliIo, flags: FlagValues): Promise<void> {
  flags.set("join", "true");
  const asked = { io, flags };
  if (!flags.isGiven("endpoints")) {
    const scheme = flags.bool("tls") ? "https" : "http";
    const text = `Client address of a running member, as ${scheme}://10.0.0.1:2379`;
    flags.set("endpoints", await ask(io, { text }));
  }
  await askInto("name", asked, nameQuestion);
  await askInto("address", asked, {
    text: "Address by which the others reach this machine",
    check: (response) => checkAddress("the address", response),
  });
  if (flags.isGiven("add")) return;
  const text = "Tell the cluster now (member add)? yes or no";
  const response = await ask(io, { text, fallback: "yes", check: oneOf("yes", "no") });
  flags.set("add", String(response === "yes"));
}

const nameQuestion: Question = {
  text: "Name of this member",
  check: (response) => void checkedName("the name", response),
};

export function oneOf(...words: readonly string[]): (response: string) => void {
  return (response) => {
    if (!words.includes(response)) throw badArguments(`one of ${words.join(", ")} is needed`);
  };
}

// The settings of a proxy: where clients reach it, and where it finds the cluster. Pure functions.

interface ProxyPlan extends Place {
  readonly kind: "proxy";
  /** Undefined: listens on localhost only. */
  readonly address: string | undefined;
  /** Client URLs of members. */
  readonly endpoints: readonly string[];
  readonly isReadonly: boolean;
  /** Files for connections to members; empty without. */
  readonly files: { readonly ca: string; readonly cert: string; readonly key: string };
}

/** @throws {CliError} without endpoints */
function readProxyPlan(flags: FlagValues, place: Place & Pick<ProxyPlan, "address">): ProxyPlan {
  if (!flags.isGiven("endpoints")) {
    throw badArguments("--proxy needs --endpoints: client addresses of members of the cluster");
  }
  if (flags.bool("tls")) {
    const advice = "name the files of certificates in the written file, see docs/proxy.md";
    throw badArguments(`--tls does not go with --proxy: ${advice}`);
  }
  const files = { ca: flags.text("cacert"), cert: flags.text("cert"), key: flags.text("key") };
  const scheme = Object.values(files).every((file) => file === "") ? "http" : "https";
  return {
    kind: "proxy",
    ...place,
    endpoints: flags
      .list("endpoints")
      .map((endpoint) => (endpoint.includes("://") ? endpoint : `${scheme}://${endpoint}`)),
    isReadonly: flags.bool("readonly"),
    files,
  };
}

export function proxySettings(plan: ProxyPlan): ConfValues {
  const { dataDir, endpoints, files, isReadonly, address } = plan;
  const settings: (readonly [string, string])[] = [
    ["ETCD_DATA_DIR", dataDir],
    ["ETCD_LISTEN_CLIENT_URLS", clientListeners(plan, address ?? "localhost")],
    ["ETCD_PROXY", isReadonly ? "readonly" : "on"],
    ["ETCD_PROXY_ENDPOINTS", endpoints.join(",")],
    ["ETCD_TRUSTED_CA_FILE", files.ca],
    ["ETCD_CLIENT_CERT_FILE", files.cert],
    ["ETCD_CLIENT_KEY_FILE", files.key],
  ];
  return new Map(settings.filter(([, value]) => value !== ""));
}

// Where a member or a proxy is, and the URLs that follow. Pure functions.

interface Place {
  readonly name: string;
  readonly dataDir: string;
  readonly ports: Ports;
  /** Folder for certificates; undefined without TLS. */
  readonly certificates: string | undefined;
}

export interface Ports {
  readonly client: number;
  readonly peer: number;
}

/** Values of ETCD_* variables, in the order in which they are printed. */
export type ConfValues = ReadonlyMap<string, string>;

function clientListeners(place: Place, address: string): string {
  return listenHosts(address)
    .map((host) => url(place, { host, port: place.ports.client }))
    .join(",");
}

/** Includes etcdctl's default address, except for loopback addresses: several members may share the machine then. */
function listenHosts(address: string): string[] {
  if (address === "localhost" || address.startsWith("127.")) return [address];
  return isIP(address) === 0 ? ["0.0.0.0"] : [...new Set([address, "127.0.0.1"])];
}

export function url(
  { certificates }: Pick<Place, "certificates">,
  { host, port }: { readonly host: string; readonly port: number },
): string {
  const scheme = certificates === undefined ? "http" : "https";
  return `${scheme}://${host.includes(":") ? `[${host}]` : host}:${port}`;
}
