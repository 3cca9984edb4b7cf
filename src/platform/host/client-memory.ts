// Creates the memory budget of a member or proxy, and reports on it.
import {
  afterAbout,
  type Clock,
  type Logger,
  type MemoryAccount,
  MemoryBudget,
  type MonotonicMs,
  memoryKinds,
  shedActions,
  type TcpSockets,
} from "../base/index.ts";
import { collectGarbage } from "./garbage-limiter.ts";
import { LogRateLimiter } from "./log-rate-limiter.ts";
import { memoryLimitBytes, readSocketBytes } from "./memory.ts";
import { followPressure, limitToHeap, readExcessBytes } from "./memory-pressure.ts";
import type { memoryMetrics } from "./metrics/memory-metrics.ts";
import type { InstrumentsOf } from "./metrics/rows.ts";
import { loadTcpSockets } from "./tcp-sockets.ts";

const mib = 1024 * 1024;
/**
 * The budget's fraction of the memory that the runtime does not need. The rest is for caches, the key index and
 * garbage.
 */
const budgetShare = 0.4;
const budgetBytesMin = 8 * mib;
/**
 * The budget must be this many times the largest request, because a request takes four times its size as JSON, and
 * large reservations may use only three quarters of the budget.
 */
const bytesPerRequestByte = 6;

const largestClientsMax = 5;
const largestClientsKeptMs = 300_000;
/** The pause between forced garbage collections. It limits them to a few percent of the time under lasting pressure. */
const collectionPauseMs = 1_000;
const pollMs = { busy: 50, idle: 1_000 };
/** Measuring this many sockets takes a few milliseconds. */
const socketsPerPoll = 2_000;

interface BudgetSize {
  /** The setting --client-memory-bytes; 0 derives the size from the memory limit. */
  readonly configuredBytes: number;
  /** The memory that the program needs without any clients. */
  readonly runtimeBytes: number;
  /** The wire size of the largest allowed request. The budget is always large enough for one such request. */
  readonly requestBytesMax: number;
}

interface ClientMemoryDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: InstrumentsOf<typeof memoryMetrics>;
  /** Returns the bytes by which the process exceeds its memory target. The default is `readExcessBytes`. */
  readonly excessBytes?: () => number;
  /** @default readSocketBytes */
  readonly socketBytes?: () => number;
  /** @default the kernel's */
  readonly tcp?: TcpSockets;
}

export function chooseBudgetBytes(size: BudgetSize, limitBytes: number): number {
  const bytes = size.configuredBytes || Math.floor((limitBytes - size.runtimeBytes) * budgetShare);
  return Math.max(bytes, smallestBudgetBytes(size));
}

function smallestBudgetBytes({ requestBytesMax }: BudgetSize): number {
  return Math.max(budgetBytesMin, bytesPerRequestByte * requestBytesMax);
}

export function openClientMemory(size: BudgetSize, deps: ClientMemoryDeps): MemoryBudget {
  const { clock, logger, metrics, excessBytes = readExcessBytes, socketBytes = readSocketBytes } = deps;
  const limiter = new LogRateLimiter(clock);
  const budget = new MemoryBudget({
    bytesMax: chooseBudgetBytes(size, memoryLimitBytes()),
    clock,
    tcp: deps.tcp ?? loadTcpSockets(),
    onShed(action, account) {
      metrics.etcd_client_memory_shed_total.labels(action).inc();
      const suppressed = limiter.admit(action);
      if (suppressed === undefined) return;
      logger.warn("clients need more memory than the budget allows", {
        action,
        client: account.address,
        "client-bytes": account.bytes,
        "budget-bytes": budget.bytesMax,
        "held-back": suppressed,
      });
    },
  });
  metrics.etcd_client_memory_budget_bytes.readFrom(() => budget.bytesMax);
  metrics.etcd_client_memory_waiting_calls.readFrom(() => budget.waitingCount);
  for (const kind of memoryKinds)
    metrics.etcd_client_memory_used_bytes.labels(kind).readFrom(() => budget.bytesOf(kind));
  for (const action of shedActions) metrics.etcd_client_memory_shed_total.labels(action);
  const largest = new LargestClients(metrics.etcd_client_memory_largest_bytes);
  const bytesMin = smallestBudgetBytes(size);
  const sockets = new SocketMeter(budget);
  let collectAtMs = 0;
  const poll = (): void => {
    const nowMs = clock.monotonicMs();
    const hasFullSockets = socketBytes() > budget.fullBytes / 16;
    sockets.update({ isCounted: hasFullSockets });
    const isBusy =
      hasFullSockets || budget.usedBytes > limitToHeap(budget.fullBytes) / 16 || budget.bytesMax < budget.fullBytes;
    if (isBusy) {
      if (nowMs >= collectAtMs && excessBytes() > 0) {
        collectGarbage();
        collectAtMs = clock.monotonicMs() + collectionPauseMs;
      }
      followPressure(budget, { excessBytes: excessBytes(), bytesMin });
    }
    largest.update(budget, nowMs);
    afterAbout(clock, isBusy ? pollMs.busy : pollMs.idle, poll);
  };
  poll();
  return budget;
}

/**
 * Charges the output in the kernel to its connections. That takes a system call for each, so it is done only while
 * the cgroup reports a significant total.
 */
class SocketMeter {
  readonly #budget: MemoryBudget;
  /** The rest of the current round; undefined while nothing is charged. */
  #pending: MemoryAccount[] | undefined;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  update(options: { readonly isCounted: boolean }): void {
    if (options.isCounted) {
      if (!this.#pending?.length) this.#pending = [...this.#budget.accounts()];
      for (const account of this.#pending.splice(-socketsPerPoll)) account.chargeSocket(options);
    } else if (this.#pending !== undefined) {
      this.#pending = undefined;
      for (const account of this.#budget.accounts()) account.chargeSocket(options);
    }
  }
}

/**
 * Exports the hosts that use the most memory while the budget is short. The values are kept for a while, because an
 * operator usually looks only after an overload has passed.
 */
class LargestClients {
  readonly #gauges: ClientMemoryDeps["metrics"]["etcd_client_memory_largest_bytes"];
  #updatedMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  constructor(gauges: ClientMemoryDeps["metrics"]["etcd_client_memory_largest_bytes"]) {
    this.#gauges = gauges;
  }

  update(budget: MemoryBudget, nowMs: MonotonicMs): void {
    if (nowMs - this.#updatedMs < (budget.isShort ? pollMs.idle : largestClientsKeptMs)) return;
    for (const { values } of [...this.#gauges.series()]) this.#gauges.remove(values[0]!);
    if (!budget.isShort) return;
    this.#updatedMs = nowMs;
    const bytesByHost = new Map<string, number>();
    for (const { address, bytes } of budget.accounts()) {
      const host = address.replace(/:\d+$/, "");
      bytesByHost.set(host, (bytesByHost.get(host) ?? 0) + bytes);
    }
    const ranked = [...bytesByHost].sort(([, a], [, b]) => b - a);
    for (const [host, bytes] of ranked.slice(0, largestClientsMax)) this.#gauges.labels(host).set(bytes);
  }
}
