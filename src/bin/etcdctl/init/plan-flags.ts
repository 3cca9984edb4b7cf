// Builds the plan from the flags. Each flag is validated here, and `etcd --check-config` checks the result.

import { certificateDirectory } from "../../../admin/certs/host-settings.ts";
import { type Place, type Plan, type Ports, type ProxyPlan, serviceFile } from "../../../admin/init/plan.ts";
import { checkAddress, checkMemberName, checkPorts, parseHosts } from "../../../admin/init/validate.ts";
import { badArguments, type FlagValues } from "../../../platform/cli/index.ts";

const kinds = ["single", "cluster", "join", "proxy"] as const;
const booleanKinds = ["single", "join", "proxy"] as const;

/** Whether the flags define what to set up. */
export function isPlanned(flags: FlagValues): boolean {
  return flags.text("cluster") !== "" || booleanKinds.some((kind) => flags.bool(kind));
}

/**
 * @param makeToken - generates the token of a new cluster if `--token` is not given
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
  checkPorts(ports);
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
      if (address === "")
        throw badArguments("--join needs --address: the address at which other members reach this machine");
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

/** Returns the certificate directory with `--tls`. Settings that are only printed assume the default file's path. */
function certificatesFor(flags: FlagValues): string | undefined {
  if (!flags.bool("tls")) return undefined;
  const file = flags.text("file");
  return certificateDirectory(file === "-" ? serviceFile : file);
}

/** Rejects flags that would have no effect. */
function rejectUnused(flags: FlagValues, kind: (typeof kinds)[number]): void {
  const used: Readonly<Record<string, readonly string[]>> = {
    add: ["join"],
    learner: ["join"],
    token: ["cluster"],
    "other-hosts": ["cluster"],
    readonly: ["proxy"],
    "offline-ca": ["single", "cluster"],
    wait: [],
  };
  for (const [flag, by] of Object.entries(used)) {
    if (!flags.isGiven(flag) || by.includes(kind)) continue;
    if (by.length === 0 && (flags.text("replace") !== "" || flags.bool("auth"))) continue;
    const wanted = by.length === 0 ? ["auth", "from", "replace"] : by;
    throw badArguments(`--${flag} is valid with --${wanted.join(" and --")}, not with --${kind}`);
  }
}

function readName(flags: FlagValues, fallback: string): string {
  const name = flags.text("name") || fallback;
  if (name === "") throw badArguments("--name is needed: the member's name in the cluster");
  return checkMemberName("--name", name);
}

/** Does not check their range: see `checkPorts`. */
export function readPorts(flags: FlagValues): Ports {
  return { client: flags.number("client-port"), peer: flags.number("peer-port") };
}

/** @throws {CliError} without endpoints */
function readProxyPlan(flags: FlagValues, place: Place & Pick<ProxyPlan, "address">): ProxyPlan {
  if (!flags.isGiven("endpoints")) {
    throw badArguments("--proxy needs --endpoints: client addresses of members of the cluster");
  }
  if (flags.bool("tls")) {
    const advice = "run etcdctl cluster add-proxy on the machine of a member, which writes a file for init --from";
    throw badArguments(`--tls cannot be used with --proxy: ${advice}`);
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
