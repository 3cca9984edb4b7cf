import { basename } from "node:path";
import { prepare } from "../../bin/etcdctl/connection.ts";
import { InvariantError } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  interruption,
  QuietExit,
} from "../../platform/cli/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { RestoredPoint } from "../../store/datadir/index.ts";
import { type ChosenPoint, timeText } from "../backup/recorded.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { ask, oneOf } from "../init/plan.ts";
import { findService, type Service, serviceOf } from "../service.ts";
import { findPoint } from "./backup-settings.ts";
import { MemberData, type Replacement, type RestoreNote } from "./member-data.ts";
import { MemberAddress, rejectOtherData, restoreLike } from "./query-members.ts";
import { wantedPoint } from "./target.ts";

/** Restores this machine's member, as its settings describe it. */
export async function restore(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  try {
    await new Restore(invocation).run();
  } catch (error) {
    const isOwn = error instanceof InvariantError || error instanceof TypeError;
    const isForCli = error instanceof CliError || error instanceof QuietExit;
    if (!(error instanceof Error) || isForCli || isOwn) throw error;
    throw new CliError(exitCodes.error, `restore failed: ${error.message}`, { cause: error });
  }
}

interface Plan {
  readonly settings: Settings;
  readonly initialCluster: string;
  readonly chosen: ChosenPoint;
  readonly service: Service | undefined;
  readonly data: MemberData;
  readonly address: MemberAddress;
  /** The revision of the running member; undefined if it does not respond. */
  readonly currentRevision: number | undefined;
  readonly note: RestoreNote | undefined;
  /** Whether the member was restored before, and has been written to since. */
  readonly isWritten: boolean;
}

class Restore {
  readonly #invocation: CliInvocation;
  readonly #io: CliIo;
  readonly #file: string;
  /** Puts the old data back; undefined while the old data is in place. */
  #putBack: (() => Promise<void>) | undefined;

  constructor(invocation: CliInvocation) {
    this.#invocation = invocation;
    this.#io = invocation.io;
    this.#file = invocation.flags.text("file");
  }

  async run(): Promise<void> {
    const { flags } = this.#invocation;
    const plan = await this.#plan();
    for (const line of this.#describe(plan)) this.#say(line);
    if (flags.bool("dry-run")) {
      this.#say("Nothing was changed: this was a dry run.");
      return;
    }
    if (plan.service === undefined && plan.currentRevision !== undefined) {
      throw new Error("etcd is running, and not as a service that systemd knows: stop it first");
    }
    await this.#confirm();
    const signal = interruption(this.#io);
    await plan.data.prepare();
    const restored = await this.#build(plan);
    if (signal.aborted) return this.#giveUp(plan);
    try {
      rejectWrittenData(plan, restored);
      await rejectOtherData(plan.settings, restored);
    } catch (error) {
      await plan.data.removeUnfinished();
      throw error;
    }
    if (plan.note?.token === restored.token) {
      await plan.data.removeUnfinished();
      this.#say(
        `This member has had these data since ${plan.note.restoredAt}, and nothing was written to them, so they stay.`,
      );
      await plan.service?.start();
    } else if (!(await this.#exchange(plan, signal))) return this.#giveUp(plan);
    await this.#finish(plan, restored, signal);
  }

  async #plan(): Promise<Plan> {
    const { args, flags } = this.#invocation;
    const settings = await readMemberSettings(this.#file);
    const initialCluster =
      flags.text("initial-cluster") ||
      settings.initialCluster.flatMap(({ name, peerUrls }) => peerUrls.map(({ href }) => `${name}=${href}`)).join(",");
    if (initialCluster === "") {
      throw badArguments(
        `${this.#file} does not name the members of the cluster: --initial-cluster does, as m1=http://10.0.0.1:2380,...`,
      );
    }
    if (flags.text("like") !== "") await restoreLike(this.#invocation, settings);
    const chosen = await this.#choose(args);
    const serviceName = flags.text("service") || serviceOf(this.#file);
    const data = new MemberData(settings.dataDir, settings.walDir);
    const address = await MemberAddress.of(this.#invocation, settings);
    const note = await data.note();
    return {
      settings,
      initialCluster,
      chosen,
      data,
      address,
      note,
      service: serviceName === undefined ? undefined : await findService(serviceName),
      currentRevision: await address.revision(),
      isWritten: note !== undefined && (await data.isWritten()),
    };
  }

  async #choose(args: readonly string[]): Promise<ChosenPoint> {
    const { flags } = this.#invocation;
    const [path, ...others] = args;
    if (others.length > 0) throw badArguments("restore command accepts one file");
    const point = wantedPoint(flags, this.#io.date());
    const ways = [path !== undefined, flags.bool("latest"), point !== undefined];
    if (ways.filter(Boolean).length !== 1) {
      throw badArguments("one of --latest, --revision, --at, --like and a file is needed");
    }
    if (path !== undefined) return pointOfFile(path);
    return findPoint(this.#invocation, point ?? { kind: "latest" });
  }

  #describe(plan: Plan): string[] {
    const { chosen, data, initialCluster, service, settings } = plan;
    const { atMs, backup, point, revision } = chosen;
    const recorded = revision - backup.revision;
    const names = namesIn(initialCluster);
    const others = names.filter((name) => name !== settings.name);
    return [
      `backup    ${point.snapshot}`,
      `restores  revision ${revision}${atMs === undefined ? "" : ` of ${timeText(atMs)}`}${recorded === 0 ? "" : `: the backup, and ${recorded} revisions recorded after it`}`,
      ...describeDropped(plan),
      `keeps     users, roles and alarms as they were at the backup, ${timeText(backup.takenAtMs)}`,
      `member    ${settings.name}${others.length === 0 ? ", alone" : ` of a new cluster with ${others.join(", ")}: restore them too, with --like ${settings.name}`}`,
      `data      ${data.dataDir}; those in use stay there as member.before-<time>`,
      `service   ${service === undefined ? "none of systemd: stop etcd first, and start it afterwards" : `${service.name} is stopped while the data are exchanged, then started`}`,
    ];
  }

  async #confirm(): Promise<void> {
    if (this.#invocation.flags.bool("yes")) return;
    if (!this.#io.stdin.isTerminal) {
      throw badArguments("without a terminal --yes is needed; --dry-run only says what would happen");
    }
    const text = "Restore this member? yes or no";
    const response = await ask(this.#io, { text, check: oneOf("yes", "no") });
    if (response === "no") throw new CliError(exitCodes.error, "nothing was changed");
  }

  /** Builds the restored data without disturbing the running member. */
  async #build(plan: Plan): Promise<RestoredPoint> {
    const { chosen, currentRevision, data, initialCluster, note, settings } = plan;
    const token = this.#invocation.flags.text("token");
    const highest = Math.max(currentRevision ?? 0, note?.raisedTo ?? 0);
    // A repeated restore must produce the same result, so that it is recognized as a repeat. Once a completed one has
    // been written to, the same command is a new restore: it continues at a higher revision, which also gives it
    // another token.
    const mayRepeat = note?.name === token && (!plan.isWritten || note.isUnconfirmed === true);
    await data.begin();
    const { memberTools, restorePoint } = await import("../../store/datadir/index.ts");
    const advertisePeerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href).join(",");
    const restored = await restorePoint(
      {
        point: chosen.point,
        ...data.unfinished,
        member: { name: settings.name, initialCluster, advertisePeerUrls },
        tokenPrefix: token || "restored",
        raised: (revision) => {
          if (this.#invocation.flags.isGiven("raise-to")) return this.#raiseTo(revision);
          const isAgain = mayRepeat && note.revision === revision;
          return isAgain ? note.raisedTo : raisedAbove(Math.max(highest, revision));
        },
      },
      memberTools(this.#io),
    );
    await data.finish({
      backup: basename(chosen.point.snapshot),
      revision: restored.revision,
      raisedTo: restored.raisedTo,
      token: restored.token,
      name: token,
      restoredAt: timeText(this.#io.date().getTime()),
    });
    return restored;
  }

  #raiseTo(revision: number): number | undefined {
    const raisedTo = this.#invocation.flags.number("raise-to");
    if (raisedTo === 0) return undefined;
    if (raisedTo > revision) return raisedTo;
    throw badArguments(`--raise-to must be above the restored revision ${revision}: ${raisedTo}`);
  }

  /** Swaps the data. Returns false if interrupted before the swap. @throws {Error} with the cluster unchanged */
  async #exchange({ data, service }: Plan, signal: AbortSignal): Promise<boolean> {
    try {
      await service?.stop();
    } catch (error) {
      await data.removeUnfinished();
      throw error;
    }
    const time = this.#io
      .date()
      .toISOString()
      .replace(/[-:]|\.\d+/g, "");
    let replaced: Replacement | undefined;
    try {
      if (!signal.aborted) replaced = await data.replace(time);
    } catch (error) {
      await data.removeUnfinished();
      throw error;
    } finally {
      // Start the service even if the old data is still in place.
      await service?.start();
    }
    if (replaced === undefined) return false;
    this.#putBack = replaced.putBack;
    this.#say(`The data before are kept as ${replaced.keptAt}`);
    return true;
  }

  async #giveUp({ data }: Plan): Promise<never> {
    await data.removeUnfinished();
    throw new CliError(exitCodes.interrupted, "interrupted: the member has its data as before");
  }

  async #finish(plan: Plan, restored: RestoredPoint, signal: AbortSignal): Promise<void> {
    const { address, data, initialCluster, service, settings } = plan;
    const { keys, raisedTo, revision } = restored;
    const others = namesIn(initialCluster).filter((name) => name !== settings.name);
    if (service === undefined) {
      await data.removeUnfinished();
      await data.confirm();
      this.#say(`Restored ${keys} keys of revision ${revision}. Start the member: etcd --config-file ${this.#file}`);
      return;
    }
    const [file] = this.#invocation.args;
    if (others.length > 0) {
      this.#say(
        `Waiting for a majority. On ${others.join(" and ")}: etcdctl restore ${file === undefined ? "" : `${file} `}--like ${settings.name}`,
      );
    }
    const limitMs = this.#invocation.flags.durationMs("wait");
    const onStranger = (name: string): void => {
      this.#say(`${name} runs with other data: restore it too, with the command above`);
    };
    const outcome = await address.untilHealthy({ service, signal, limitMs, onStranger });
    if (outcome === "failed") {
      await service.stop();
      await this.#putBack?.();
      await service.start();
      await data.removeUnfinished();
      throw new Error(
        `${service.name} did not start with the restored data, and has its old data again: journalctl -u ${service.name}`,
      );
    }
    await data.removeUnfinished();
    if (outcome !== "healthy") {
      throw new CliError(
        outcome === "interrupted" ? exitCodes.interrupted : exitCodes.error,
        `the data are restored and ${service.name} runs, but is not healthy yet${others.length === 0 ? "" : `: it needs a majority of ${namesIn(initialCluster).join(", ")}`}. The same command waits again`,
      );
    }
    await data.confirm();
    const next = raisedTo === undefined ? "" : `; the next revision is ${raisedTo + 1}`;
    this.#say(`Restored and healthy: ${keys} keys of revision ${revision}${next}`);
  }

  #say(line: string): void {
    this.#io.stdout.write(`${line}\n`);
  }
}

function describeDropped({ chosen, currentRevision, isWritten, note }: Plan): string[] {
  if (isWritten && note?.revision === chosen.revision) {
    return [`drops     what was written since the restore of ${note.restoredAt}`];
  }
  if (currentRevision === undefined || currentRevision <= chosen.revision) return [];
  return [`drops     what was written later, up to revision ${currentRevision}`];
}

/**
 * With the same token, the member would rejoin the cluster that has those writes, and get them back.
 * @throws {CliError}
 */
function rejectWrittenData({ isWritten, note }: Plan, { token }: RestoredPoint): void {
  if (!isWritten || note?.token !== token) return;
  throw new CliError(
    exitCodes.error,
    `this member was restored to the same point at ${note.restoredAt}, and has been written to since. Nothing was changed. To drop those writes, add --token with another word, the same on all machines`,
  );
}

function namesIn(initialCluster: string): string[] {
  return [...new Set(initialCluster.split(",").map((pair) => pair.split("=")[0]!.trim()))];
}

const raiseStep = 1_000_000_000;

/**
 * A revision far above all known ones. Rounded to a multiple of the step, so that members restored at different times
 * agree.
 */
function raisedAbove(highest: number): number {
  return Math.ceil((highest + raiseStep / 2) / raiseStep) * raiseStep;
}

/** The restore point of a snapshot file, without recorded changes. */
async function pointOfFile(path: string): Promise<ChosenPoint> {
  const { readSnapshotFacts } = await import("../../store/datadir/index.ts");
  const { revision, writtenAt } = await readSnapshotFacts(path);
  return {
    backup: { name: basename(path), revision, takenAtMs: writtenAt.getTime() },
    revision,
    atMs: undefined,
    point: { snapshot: path, withOpenFiles: (work) => work(), async *changes() {}, leaseTerm: () => undefined },
  };
}
