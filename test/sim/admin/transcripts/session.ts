import { formatHexId } from "../../../../src/platform/base/index.ts";
import { type ClusterSpec, createCluster } from "../cluster.ts";
import { type Files, listChanged, readFiles } from "../files.ts";
import type { Host } from "../host.ts";
import { Operator } from "../operator.ts";
import { Site } from "../site.ts";

/** Brings a cluster into a state, and runs commands there. */
export type State = (session: Session) => Promise<void>;

interface RunOptions {
  /** The command is killed at the first point that matches. */
  readonly killAt?: RegExp;
  /** The operator ignores instructions, and shell commands fail. */
  readonly ignores?: boolean;
  /** Runs while the command waits for its confirmation. */
  meanwhile?(): void;
}

/** Records what commands print and do. */
export class Session {
  readonly site = new Site(1);
  readonly #lines: string[] = [];

  async transcribe(state: State): Promise<string> {
    await this.site.run(() => state(this));
    return `${this.#lines.join("\n")}\n`;
  }

  async cluster(size: number, spec: Omit<ClusterSpec, "size"> = {}) {
    return (await createCluster(this.site, { size, ...spec })) as [Host, Host, Host, Host, Host];
  }

  /** Stops the members, and lets the others notice. */
  async crash(...hosts: Host[]): Promise<void> {
    for (const host of hosts) host.crash();
    await this.site.loop.sleep(6_000);
  }

  /** @param command - Words that contain a space are in single quotes. `~` is the machine's directory. */
  async run(host: Host, command: string, { killAt, ignores = false, meanwhile }: RunOptions = {}): Promise<void> {
    const { site } = this;
    const args = command.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", "").replace("~", host.directory));
    const effects: string[] = [];
    const operator = new Operator(site);
    operator.obeys = !ignores;
    operator.observers.push({
      reaches: (point) => killAt?.test(point) === true,
      confirm: async () => meanwhile?.(),
      stops: ({ name }) => effects.push(`start or restart ${name}`),
      sends({ method, request: { id, peerUrls = [] } }) {
        const subject = id === undefined ? [] : [site.find(id)?.name ?? "a member that has not started"];
        return () => effects.push([method, ...subject, ...peerUrls].join(" "));
      },
    });
    const before = new Map(site.hosts.map((one) => [one, readFiles(one.directory)]));
    const { exit, lines } = await operator.run(host, args);
    await site.loop.sleep(6_000);
    const text = [
      `${host.name}$ etcdctl ${command}`,
      ...lines,
      `= exit: ${exit}`,
      // A poll may repeat a request.
      ...effects.filter((effect, at) => effect !== effects[at - 1]).map((effect) => `= ${effect}`),
      ...[...before].flatMap(([one, files]) => describeFiles(one, files)),
      "",
    ].join("\n");
    this.#lines.push(this.#mask(text));
  }

  /** Hides what depends on timing, including the IDs of added members and so their order. */
  #mask(text: string): string {
    let masked = this.site.mask(text);
    for (const { name, memberId } of this.site.hosts) {
      if (memberId !== undefined) masked = masked.replaceAll(formatHexId(memberId), `ID of ${name}`);
    }
    return masked
      .replace(/(?<=ETCD_INITIAL_CLUSTER="?)[^\s"]+/g, (list) => list.split(",").sort().join())
      .replace(/(?<!\d)\d{4}-?\d\d-?\d\d(T[\d:.]+Z|(?!\d))/g, "TIME")
      .replace(/(back after|log index|of term) [\d.]+m?s?/g, "$1 N");
  }
}

/** The members replicate the CA by themselves, and the operator keeps the join files that arrive. */
const ignored = /authority\.json$|^received\/|^data\.peers$|^data\/member(\.[^/]+)?\/(wal\/|DISK)/;

function describeFiles({ directory }: Host, before: Files): string[] {
  const after = readFiles(directory);
  return listChanged(before, after)
    .filter((path) => !ignored.test(path) || /removed-.*DISK$/.test(path))
    .flatMap((path) => {
      const [old, now] = [before.get(path)?.text, after.get(path)?.text];
      const title = `= ${now === undefined ? "removed" : "wrote"} ${directory}/${path}`;
      return [title, ...describeContent(path, { old, now }).map((line) => `    ${line}`)];
    });
}

function describeContent(path: string, { old = "", now }: { old: string | undefined; now: string | undefined }) {
  if (now === undefined) return [];
  if (/\.(join|recovering)$/.test(path)) {
    const hideKeys = (name: string, value: object) => (/^(certif|identit)/.test(name) ? Object.keys(value) : value);
    return [JSON.stringify(JSON.parse(now), hideKeys)];
  }
  if (path !== "etcd.conf") return [];
  const [from, to] = [old, now].map((text) => text.split("\n").filter((line) => line.startsWith("ETCD_")));
  const missing = (sign: string, lines: string[], others: string[]) =>
    lines.filter((line) => !others.includes(line)).map((line) => `${sign} ${line}`);
  return [...missing("-", from!, to!), ...missing("+", to!, from!)];
}
