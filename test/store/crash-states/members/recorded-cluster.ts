// Members with one recorded directory each, which are added, removed, killed and restarted.
// @weight core
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { formatHexId } from "../../../../src/platform/base/index.ts";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../../support/addresses.ts";
import type { EtcdClient } from "../../../support/etcd-client.ts";
import type { History } from "../clients/history.ts";
import { RecordedDirectory } from "../recorder/recorder.ts";
import { monotonicMs } from "../recorder/trace.ts";
import type { Recording, Workbench } from "../workload.ts";
import { type ClusterMember, checkCluster } from "./check-cluster.ts";
import { votesIn } from "./promised-votes.ts";
import { Server } from "./server.ts";
import { Voters } from "./voters.ts";

const { MemberAddRequest, MemberPromoteRequest, MemberRemoveRequest } = etcdserverpb;
const cluster = services["etcdserverpb.Cluster"];

/** Elections are fast, so that a check can wait for several. */
const pace = ["--heartbeat-interval", "30", "--election-timeout", "300"];
/** A member that was down for a moment needs a snapshot. */
const forgetful = ["--snapshot-count", "50", "--snapshot-catchup-entries", "5"];
/** Lets a member be added that leaves too few running voters. */
const bold = ["--strict-reconfig-check=false"];

interface RecordedMember extends ClusterMember {
  readonly directory: RecordedDirectory;
  server: Server | undefined;
  independentMs: number;
  id: string;
}

export class RecordedCluster {
  readonly #workbench: Workbench;
  readonly #history: History;
  readonly #members: RecordedMember[] = [];
  readonly #voters: Voters;
  readonly #servers: Server[] = [];

  private constructor(workbench: Workbench, history: History, size: number) {
    this.#workbench = workbench;
    this.#history = history;
    this.#voters = new Voters([...Array(size).keys()]);
  }

  static async start(workbench: Workbench, history: History, size = 3): Promise<RecordedCluster> {
    const started = new RecordedCluster(workbench, history, size);
    const urls = await Promise.all(Array.from({ length: size }, peerUrl));
    const initial = urls.map((url, place) => `m${place}=${url}`).join(",");
    for (const url of urls) started.#prepare(url, { flags: ["--initial-cluster", initial], independentMs: 0 });
    await Promise.all(urls.map((_, place) => started.start(place)));
    return started;
  }

  /** The client of a running member. */
  client(place: number): EtcdClient {
    return this.#members[place]!.server!.client;
  }

  /** Resolves when it serves clients. */
  async start(place: number): Promise<void> {
    const member = this.#members[place]!;
    const { path, env } = member.directory;
    const server = await Server.spawn({
      bin: this.#workbench.bin,
      dataDir: join(path, "data"),
      flags: member.flags,
      env,
    });
    this.#servers.push(server);
    member.server = server;
    if (!(await server.ready())) {
      throw new Error(`Member ${place} does not start:\n${server.problem}`);
    }
    member.independentMs = Math.min(member.independentMs, monotonicMs());
    if (member.id === "") member.id = formatHexId(await this.#idOf(place, place));
  }

  async kill(place: number): Promise<void> {
    await this.#members[place]!.server!.end("SIGKILL");
  }

  /** The index of the leader, as `by` reports it. */
  async leader(by: number): Promise<number> {
    const { Status } = services["etcdserverpb.Maintenance"];
    const { leader } = await this.client(by).request(Status, etcdserverpb.StatusRequest.create({}));
    return this.#members.findIndex(({ id }) => id === formatHexId(leader));
  }

  /** Adds a member through `by`, without starting it. Returns its index. */
  async add(by: number, { isLearner = false } = {}): Promise<number> {
    const url = await peerUrl();
    const place = this.#members.length;
    const names = this.#members.map((member, other) => `m${other}=${member.url}`);
    const initial = [...names, `m${place}=${url}`].join(",");
    const flags = ["--initial-cluster", initial, "--initial-cluster-state", "existing"];
    const added = this.#prepare(url, { flags, independentMs: Number.POSITIVE_INFINITY });
    const make = async (): Promise<void> => {
      const request = MemberAddRequest.create({ peerUrls: [url], isLearner });
      // After a failure the member may have been added all the same, and until it runs there may be no quorum to query.
      for (let id: bigint | undefined; id === undefined;) {
        const outcome = await this.client(by).call(cluster.MemberAdd, request);
        id =
          outcome.kind === "answered"
            ? outcome.response.member!.id
            : await this.#listedId(url, { by, linearizable: false });
        if (id !== undefined) added.id = formatHexId(id);
      }
    };
    if (isLearner) await make();
    else await this.#voters.change([...this.#voters.now, place], { nowMs: monotonicMs, make });
    return place;
  }

  /** Retries until the learner has caught up. */
  async promote(by: number, place: number): Promise<void> {
    const request = MemberPromoteRequest.create({ id: await this.#idOf(place, by) });
    const make = async (): Promise<void> => {
      while ((await this.client(by).call(cluster.MemberPromote, request)).kind === "failed");
    };
    await this.#voters.change([...this.#voters.now, place], { nowMs: monotonicMs, make });
  }

  async remove(by: number, place: number): Promise<void> {
    const id = await this.#idOf(place, by);
    const make = async (): Promise<void> => {
      const { url } = this.#members[place]!;
      const isListed = async (): Promise<boolean> =>
        (await this.#listedId(url, { by, linearizable: false })) !== undefined;
      const request = MemberRemoveRequest.create({ id });
      while ((await this.client(by).call(cluster.MemberRemove, request)).kind === "failed") {
        if (!(await isListed())) break;
      }
      await this.#commitAnEntry(by);
    };
    const left = this.#voters.now.filter((voter) => voter !== place);
    await this.#voters.change(left, { nowMs: monotonicMs, make });
  }

  /**
   * A member uses the old, larger configuration until it knows that a removal is committed, and a power cut can take
   * that knowledge. The next entry puts it on the disks of a majority. A list of alarms is an entry that changes
   * nothing.
   */
  async #commitAnEntry(by: number): Promise<void> {
    const { Alarm } = services["etcdserverpb.Maintenance"];
    const request = etcdserverpb.AlarmRequest.create({ action: etcdserverpb.AlarmAction.GET });
    while ((await this.client(by).call(Alarm, request)).kind === "failed");
  }

  /** Stops all running members. */
  async recording(): Promise<Recording> {
    await Promise.all(this.#servers.map((server) => server.end("SIGKILL")));
    const votes = this.#servers.flatMap(({ log }) => votesIn(log)).sort((a, b) => a.atMs - b.atMs);
    const { bin, random } = this.#workbench;
    return {
      directories: this.#members.map(({ directory }) => directory),
      moments: votes.map(({ atMs }) => atMs),
      check: (paths, cutMs) =>
        checkCluster(paths, {
          bin,
          random,
          cutMs,
          votes,
          history: this.#history,
          members: this.#members,
          voters: this.#voters.possibleAt(cutMs),
        }),
    };
  }

  async #idOf(place: number, by: number): Promise<bigint> {
    return (await this.#listedId(this.#members[place]!.url, { by, linearizable: true }))!;
  }

  /** undefined if the cluster has no member with this peer URL */
  async #listedId(
    url: string,
    { by, linearizable }: { readonly by: number; readonly linearizable: boolean },
  ): Promise<bigint | undefined> {
    const request = etcdserverpb.MemberListRequest.create({ linearizable });
    const { members } = await this.client(by).request(cluster.MemberList, request);
    return members.find(({ peerUrls }) => peerUrls.includes(url))?.id;
  }

  #prepare(url: string, { flags, independentMs }: Pick<ClusterMember, "flags" | "independentMs">): RecordedMember {
    const place = this.#members.length;
    const directory = join(this.#workbench.scratch, `m${place}`);
    mkdirSync(directory);
    const peers = ["--listen-peer-urls", url, "--initial-advertise-peer-urls", url];
    const member: RecordedMember = {
      url,
      flags: ["--name", `m${place}`, ...peers, ...flags, ...pace, ...forgetful, ...bold],
      directory: new RecordedDirectory(this.#workbench.recorder, directory),
      server: undefined,
      independentMs,
      id: "",
    };
    this.#members.push(member);
    return member;
  }
}

async function peerUrl(): Promise<string> {
  return `http://${await freeAddress()}`;
}
