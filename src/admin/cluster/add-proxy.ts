// etcdctl cluster add-proxy: a join file for each host that runs a proxy.

import { isDeepStrictEqual } from "node:util";
import { isLoopback, urlHost } from "../../platform/address/index.ts";
import { etcdErrors, withTls } from "../../platform/base/index.ts";
import { findHostUser, formatHostUserSan } from "../../platform/tls/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { CaFile } from "../certs/ca-file.ts";
import { type CaState, formatTrusted, type Issued } from "../certs/ca-state.ts";
import { isDue } from "../certs/ensure-certificate.ts";
import { parseCertificates } from "../certs/holder-files.ts";
import { listMachines, unknownUsage } from "../certs/machines.ts";
import { type CertPaths, hasCaIn, locateCa } from "../certs/paths.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { localizeSettings, type PortableSettings } from "../init/operator-settings.ts";
import type { Host } from "../init/plan.ts";
import { checkPort } from "../init/validate.ts";
import { known } from "../observe/fact.ts";
import { formatNames, type MemberReport } from "../observe/member-report.ts";
import { revokeMachinesStep } from "./actions/revoke.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { type ProxyJoinFile, readJoinFile } from "./join-file.ts";
import { type ListedProxy, listProxies } from "./list-proxies.ts";
import { checkMachines, deleteCopies, issueForMachines, type Machine } from "./machine-certificates.ts";
import { observeCluster } from "./observe-cluster.ts";
import type { JoinFileOptions } from "./options.ts";
import { OtherMachines } from "./other-machines.ts";
import type { Task } from "./steps.ts";
import { isMovingToTls } from "./tls-settings.ts";

interface AddProxyOptions
  extends CertPaths,
    Pick<JoinFileOptions, "env" | "now" | "outDirectory" | "sshCommand">,
    Pick<ProxyJoinFile, "port" | "dataDir" | "isReadonly" | "isRecommended"> {
  readonly hosts: readonly Host[];
  readonly givenSettings: PortableSettings;
  /** Whether the proxies also serve other machines. */
  readonly isExposed: boolean;
  /** The user of local calls without a token. */
  readonly hostUser: string | undefined;
}

/** @throws {AdminError} */
export async function planAddProxies(access: ClusterAccess, options: AddProxyOptions): Promise<Task> {
  const { hosts, port, dataDir, isReadonly, isExposed, isRecommended, hostUser } = options;
  checkPort("--client-port", port);
  const seen = await observeCluster(access, options, { members: "any", facts: ["own"] });
  const members = known(seen.members);
  const taken = hosts.find(({ name }) => members.some((member) => member.name === name));
  if (taken !== undefined) throw invalidArgument(`${taken.name} is already a member: choose another name`);
  const listed = members.flatMap(({ clientUrls, isLearner }) => (isLearner ? [] : clientUrls));
  const own = known(seen.own);
  // Until the last step of a move to TLS, members serve it to clients without advertising it.
  const hasSecurePeers = members.every(({ peerUrls }) => peerUrls[0]!.startsWith("https:"));
  const advertised = own && isMovingToTls(own.settings.settings) && hasSecurePeers ? listed.map(withTls) : listed;
  const isSecure = advertised.some((url) => url.startsWith("https:"));
  const endpoints = advertised.filter((url) => url.startsWith(isSecure ? "https:" : "http:"));
  if (endpoints.every((url) => isLoopback(urlHost(url))) && !hosts.every(({ address }) => isLoopback(address))) {
    const text = `the members serve clients only at ${advertised.join(", ")}, which other machines cannot reach`;
    throw new AdminError(`${text}: set ETCD_LISTEN_CLIENT_URLS and ETCD_ADVERTISE_CLIENT_URLS, and restart them`);
  }
  if (isSecure && !(await hasCaIn((await locateCa(options)).directory))) {
    const advice = "run this where it is, or use etcdctl init --proxy with certificates of your own CA";
    throw new AdminError(`the cluster uses TLS, and the CA of etcdctl certs is not on this machine: ${advice}`);
  }
  if (hostUser !== undefined && !isSecure) throw invalidArgument("--host-user needs a cluster with TLS");
  const notes =
    hostUser === undefined
      ? ["every account on such a host can use its proxy; only authentication limits what it may do"]
      : await checkHostUser(access, { hostUser, isExposed });
  const ca = isSecure ? await new CaFile(await locateCa(options)).read() : undefined;
  const names = new Set(hosts.map(({ name }) => name));
  const existing = (ca ? listMachines(ca, unknownUsage) : []).filter(
    (one) => names.has(one.name) && one.state !== "revoked",
  );
  const outdated = existing.filter((one) => ![undefined, hostUser].includes(findHostUser(one.hosts)));
  for (const one of outdated)
    notes.push(`${one.name} loses the user ${findHostUser(one.hosts)}, and cannot connect until it has its new file`);
  const describe = ({ name, address }: Host): Described => {
    const settings = localizeSettings(options.givenSettings, address);
    const optional = {
      ...(isExposed && { address }),
      ...(isRecommended && { isRecommended }),
      ...(settings.size > 0 && { settings: Object.fromEntries(settings) }),
    };
    return { format: 2, name, ...optional, dataDir, port, endpoints, isReadonly };
  };
  const others = new OtherMachines(options);
  const current = others.hasSsh
    ? await selectSetUp(hosts, { describe, members, options, others })
    : await selectCurrentFiles(hosts.map(describe), { members, options, ca, others });
  const added = hosts.filter(({ name }) => !current.includes(name) || outdated.some((one) => one.name === name));
  const listPaths = (some: readonly Host[]): string => some.map((host) => others.pathOf(host)).join(", ");
  const files = others.hasSsh ? [] : hosts.map((host) => [host.name, others.pathOf(host)]);
  const details = { files: Object.fromEntries(files) };
  if (added.length === 0 && others.hasSsh) {
    return { title: `these hosts are proxies: ${formatNames(hosts)}`, notes: [], steps: [], details };
  }
  if (added.length === 0)
    return { title: `these files are current: ${listPaths(hosts)}`, notes: [], steps: [], details };
  const sans = hostUser === undefined ? [] : [formatHostUserSan(hostUser)];
  const machines = added.map(
    ({ name, address }): Machine => ({ name, kind: "proxy", hosts: isExposed ? [address] : sans, keepsHosts: false }),
  );
  if (isSecure) await checkMachines(options, machines);
  return {
    title: `Add ${added.map(({ name }) => name).join(", ")} as ${added.length === 1 ? "a proxy" : "proxies"}`,
    notes,
    details,
    steps: [
      ...(outdated.length === 0 ? [] : [revokeMachinesStep({ ids: outdated.map(({ id }) => id) }, { options })]),
      {
        text: others.hasSsh
          ? `set up and start the proxy on ${added.map(({ name, address }) => `${name} (${address})`).join(", ")}`
          : `write ${listPaths(added)}${isSecure ? ", with the certificates" : ""}`,
        // The operator may move a file as soon as its instructions are printed.
        recurs: true,
        async run(reporter) {
          const issued = isSecure ? await issueForMachines(options, machines) : undefined;
          for (const host of added) {
            const certificates = issued?.get(host.name)?.certificates ?? {};
            await others.store({ ...describe(host), certificates });
            // Only the join file keeps the proxy's private key.
            if (isSecure) await deleteCopies(options, { kind: "proxy", name: host.name });
          }
          for (const host of added) await others.deliver(host, reporter);
          return undefined;
        },
      },
    ],
  };
}

/** @returns notes for the plan @throws {AdminError} */
async function checkHostUser(
  access: ClusterAccess,
  { hostUser: name, isExposed }: { readonly hostUser: string; readonly isExposed: boolean },
): Promise<string[]> {
  if (isExposed) throw invalidArgument(`--host-user cannot be combined with --expose: other machines would be ${name}`);
  if (findHostUser([formatHostUserSan(name)]) !== name)
    throw invalidArgument(`--host-user ${name} is too long for a certificate: choose a shorter name`);
  const request = etcdserverpb.AuthUserGetRequest.create({ name });
  const user = await access.call(services["etcdserverpb.Auth"].UserGet, request).catch(({ message }: Error) => {
    if (!message.includes(etcdErrors.UserNotFound.message))
      throw new AdminError(`cannot get the user ${name}: ${message}`);
  });
  if (name === "root" || user?.roles.includes("root"))
    throw invalidArgument(`--host-user ${name} must not be root or have the role root: choose another user`);
  return [
    `every account on such a host acts as ${name} while authentication is enabled, and has full access otherwise`,
    ...(user ? [] : [`the user ${name} does not exist yet: etcdctl user add ${name} --no-password`]),
  ];
}

type Described = Omit<ProxyJoinFile, "certificates">;

interface Selection {
  readonly members: readonly MemberReport[];
  readonly options: AddProxyOptions;
  readonly others: OtherMachines;
}

/** Checks every host. @returns the names of those that run with these settings, and are connected as intended */
async function selectSetUp(
  hosts: readonly Host[],
  { describe, members, options, others }: Selection & { describe(host: Host): Described },
): Promise<string[]> {
  const { proxies } = await listProxies(members, options);
  const names: string[] = [];
  for (const host of hosts) {
    const { changed } = (await others.checkFile(host, { ...describe(host), certificates: {} }))!;
    const listed = proxies.find(({ name, isConnected }) => name === host.name && isConnected);
    if (!changed && listed !== undefined && (listed.hostUser ?? undefined) === options.hostUser) names.push(host.name);
  }
  return names;
}

/** The names of the proxies whose join files exist, with these settings and a usable certificate. */
async function selectCurrentFiles(
  wanted: readonly Described[],
  { members, options, ca, others }: Selection & { readonly ca: CaState | undefined },
): Promise<string[]> {
  const names: string[] = [];
  let proxies: readonly ListedProxy[] | undefined;
  for (const described of wanted) {
    const { name } = described;
    const file = await readJoinFile(others.pathOf(described)).catch(() => undefined);
    if (file?.format !== 2 || !isDeepStrictEqual(file, { ...described, certificates: file.certificates })) continue;
    if (described.endpoints[0]!.startsWith("https:")) {
      proxies ??= (await listProxies(members, options)).proxies;
      const record = ca && findUsableRecord(file, { ca, now: options.now() });
      // If the proxy that used the file is gone, the request is for its replacement, which needs its own key.
      const isConnected = proxies.some((proxy) => proxy.name === name && proxy.isConnected);
      if (record === undefined || (record.confirmedStep !== undefined && !isConnected)) continue;
      if (findHostUser(record.hosts) !== options.hostUser) continue;
    }
    names.push(name);
  }
  return names;
}

/** The CA's record of the file's certificate, unless it is revoked or due, or the file's CAs or CRL are outdated. */
function findUsableRecord(
  { name, certificates }: Pick<ProxyJoinFile, "name" | "certificates">,
  { ca, now }: { readonly ca: CaState; readonly now: Date },
): Issued | undefined {
  const decode = (file: string): string => Buffer.from(certificates[file] ?? "", "base64").toString();
  const [own] = parseCertificates(decode(`${name}-proxy.pem`));
  const record = ca.issued.find(({ serialNumber }) => serialNumber === own?.serialNumber);
  if (record === undefined || record.revokedAt !== undefined || isDue(record, now)) return undefined;
  // A proxy with a machine ID fetches the CRL itself.
  const hasList = record.machineId !== undefined || certificates["revoked.crl"] === ca.list.der;
  return hasList && decode("ca.crt") === formatTrusted(ca) ? record : undefined;
}
