import type { Random } from "../../../src/platform/base/index.ts";
import { type Message, MessageType, type ReceivedMessage } from "../../../src/raft/index.ts";
import { decodeMessage, encodeMessage } from "../../../src/server/peer/codec/message.ts";
import type { PeerHandler } from "../../../src/server/peer/index.ts";
import { between, chance } from "./dice.ts";
import type { Incarnation } from "./incarnation.ts";
import type { Trace } from "./trace.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

/** The behaviour of one direction between two machines. */
export interface LinkConditions {
  readonly isCut: boolean;
  /** Per mille of messages that are lost, duplicated, or overtake others. */
  readonly lostPerMille: number;
  readonly doubledPerMille: number;
  readonly overtakingPerMille: number;
  readonly delayMs: readonly [number, number];
}

export const healthyLink: LinkConditions = {
  isCut: false,
  lostPerMille: 0,
  doubledPerMille: 0,
  overtakingPerMille: 0,
  delayMs: [0.1, 1],
};

/** A reachable process. */
export interface Endpoint {
  readonly handler: PeerHandler;
  readonly incarnation: Incarnation;
  /** Called with the sender of a message: it can be replied to, even if its address was not known. */
  meet(id: bigint): void;
  /** See `PeerTransport`. */
  readonly takesFiles: boolean;
  /** It has received a snapshot, and is about to install it. */
  takesSnapshot(): void;
}

/**
 * Per mille of process crashes that are reported to another member late, or never. The others are reported at
 * once.
 */
const crashReportedLatePerMille = 150;
const crashUnreportedPerMille = 150;
/** By then the process may have been restarted, and may even lead. */
const crashReportDelayMs = [0, 3_000] as const;

interface Link {
  conditions: LinkConditions;
  /** Earliest arrival of the next message, to keep the order. */
  busyUntilMs: number;
  /** Since when the link has carried everything. */
  openSinceMs: number;
}

export interface NetworkDeps {
  readonly loop: VirtualLoop;
  readonly random: Random;
  readonly trace: Trace;
  /** Messages are encoded as on a real network; otherwise passed as objects, which is faster. */
  readonly encodes: boolean;
  /** Sees every message that a member sends, before any fault. */
  observe(message: Message): void;
  count(fault: string): void;
}

/** The network between machines. It knows members by their identifiers. */
export class Network {
  readonly #deps: NetworkDeps;
  readonly #endpoints = new Map<bigint, Endpoint>();
  readonly #links = new Map<string, Link>();
  #general: LinkConditions = healthyLink;

  constructor(deps: NetworkDeps) {
    this.#deps = deps;
  }

  /** A process replaces the member's last one. */
  attach(id: bigint, endpoint: Endpoint): void {
    this.#endpoints.set(id, endpoint);
  }

  endpoint(id: bigint): Endpoint | undefined {
    const found = this.#endpoints.get(id);
    return found === undefined || found.incarnation.isOver ? undefined : found;
  }

  /** Applies to all links, including new ones, until `setLink` changes them. */
  setConditions(conditions: LinkConditions): void {
    this.#general = conditions;
    for (const link of this.#links.values()) this.#change(link, conditions);
  }

  get conditions(): LinkConditions {
    return this.#general;
  }

  setLink(from: bigint, to: bigint, conditions: LinkConditions): void {
    this.#change(this.#link(from, to), conditions);
  }

  isCut(from: bigint, to: bigint): boolean {
    return this.#link(from, to).conditions.isCut;
  }

  /** True time since which both directions have been open; undefined if they are not, or the other side is down. */
  openSinceMs(one: bigint, other: bigint): number | undefined {
    if (this.endpoint(other) === undefined) return undefined;
    const links = [this.#link(one, other), this.#link(other, one)];
    if (links.some(({ conditions }) => conditions.isCut)) return undefined;
    return Math.max(...links.map(({ openSinceMs }) => openSinceMs));
  }

  /** Delivers a message, or not. `lost` is called if the sender could notice. */
  send(message: Message, lost: () => void): void {
    const { random, trace, count, encodes } = this.#deps;
    this.#deps.observe(message);
    const { from, to } = message;
    const link = this.#link(from, to);
    const { conditions } = link;
    trace.add(`send ${describeMessage(message)}`);
    if (conditions.isCut || this.endpoint(to) === undefined) {
      lost();
      return;
    }
    if (chance(random, conditions.lostPerMille)) {
      count("message lost");
      if (chance(random, 500)) lost();
      return;
    }
    const bytes = encodes ? encodeMessage(message) : undefined;
    const receive = (): ReceivedMessage =>
      bytes === undefined ? message : decodeMessage(Buffer.from(bytes), 0, bytes.length);
    this.#carry(message, { link, receive, lost });
    // Real connections do not duplicate messages. Raft tolerates duplicates, but a proposal would be executed twice.
    if (message.type === MessageType.prop || !chance(random, conditions.doubledPerMille)) return;
    count("message doubled");
    this.#carry(message, { link, receive, lost });
  }

  /**
   * A process exited, and its machine refuses connections: connected members are notified, at the earliest after the
   * time of three messages.
   */
  processEnded(id: bigint): void {
    const { random, count } = this.#deps;
    for (const [other, { incarnation, handler }] of this.#endpoints) {
      if (other === id || incarnation.isOver || this.isCut(id, other) || this.isCut(other, id)) continue;
      if (chance(random, crashUnreportedPerMille)) continue;
      const { delayMs } = this.#link(id, other).conditions;
      const isLate = chance(random, crashReportedLatePerMille);
      if (isLate) count("death told late");
      const lateMs = isLate ? between(random, crashReportDelayMs) : 0;
      incarnation.after(3 * between(random, delayMs) + lateMs, () => handler.gone(id));
    }
  }

  /** Time for a small message from one member to another; undefined: it does not arrive. */
  delayMs(from: bigint, to: bigint): number | undefined {
    const { conditions } = this.#link(from, to);
    if (conditions.isCut || this.endpoint(to) === undefined) return undefined;
    if (chance(this.#deps.random, conditions.lostPerMille)) return undefined;
    return between(this.#deps.random, conditions.delayMs);
  }

  #carry(
    { from, to, type }: Message,
    { link, receive, lost }: { readonly link: Link; receive(): ReceivedMessage; lost(): void },
  ): void {
    const { loop, random, count } = this.#deps;
    const { conditions } = link;
    const arrivalMs = loop.nowMs + between(random, conditions.delayMs);
    const overtakes = chance(random, conditions.overtakingPerMille);
    if (overtakes) count("message overtaken");
    const dueMs = overtakes ? arrivalMs : Math.max(arrivalMs, link.busyUntilMs);
    if (!overtakes) link.busyUntilMs = dueMs;
    loop.after(dueMs - loop.nowMs, () => {
      const endpoint = this.endpoint(to);
      // Raft repeats no proposal. TCP would deliver it late, or report a broken connection.
      if (link.conditions.isCut && type === MessageType.prop) lost();
      if (endpoint === undefined || link.conditions.isCut) return;
      endpoint.incarnation.after(0, () => this.#deliver(from, { endpoint, receive }));
    });
  }

  #deliver(from: bigint, { endpoint, receive }: { readonly endpoint: Endpoint; receive(): ReceivedMessage }): void {
    if (!endpoint.handler.isRemoved(from)) {
      endpoint.meet(from);
      endpoint.handler.receive(receive());
      return;
    }
    const sender = this.endpoint(from);
    sender?.incarnation.after(1, () => sender.handler.removed());
  }

  #link(from: bigint, to: bigint): Link {
    const name = `${from}>${to}`;
    let link = this.#links.get(name);
    if (link === undefined) {
      link = { conditions: this.#general, busyUntilMs: 0, openSinceMs: this.#deps.loop.nowMs };
      this.#links.set(name, link);
    }
    return link;
  }

  #change(link: Link, conditions: LinkConditions): void {
    if (link.conditions.isCut && !conditions.isCut) link.openSinceMs = this.#deps.loop.nowMs;
    link.conditions = conditions;
  }
}

const short = (id: bigint): string => id.toString(16).slice(0, 4);

function describeMessage(message: Message): string {
  const { type, from, to, term, logTerm, index, entries, commit, reject } = message;
  const log = `${logTerm}/${index}+${entries.length}`;
  return `${short(from)}>${short(to)} type=${type} term=${term} log=${log} commit=${commit}${reject ? " reject" : ""}`;
}
