// Reservations are estimates, and the key index, garbage and fragmentation take memory beside them. So the budget also
// follows what the process really uses.
import { readFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";
import type { MemoryBudget } from "../base/index.ts";
import { memoryLimitBytes, readSocketBytes } from "./memory.ts";

/** Beyond this share of the limit, the kernel spends its time evicting the program's own code. */
const anonymousShareMax = 0.75;
/** Beyond this share of its own limit, V8 does little but collect garbage. */
const heapShareMax = 0.7;
let heapLimitBytes: number | undefined;

/**
 * Returns the bytes by which the process exceeds its memory target, or a negative number if it has room. Mapped files
 * are not counted, because the kernel can evict them.
 */
export function readExcessBytes(): number {
  const { used_heap_size: heapBytes, heap_size_limit: heapBytesMax } = getHeapStatistics();
  return Math.max(
    readAnonymousBytes() + readSocketBytes() - anonymousShareMax * memoryLimitBytes(),
    heapBytes - heapShareMax * heapBytesMax,
  );
}

/**
 * The part of a budget that clients can fill with objects, such as watchers. V8's heap ends at about 4 GiB on any
 * machine, so thresholds that are fractions of a larger budget would come too late.
 */
export function limitToHeap(budgetBytes: number): number {
  heapLimitBytes ??= getHeapStatistics().heap_size_limit;
  return Math.min(budgetBytes, heapLimitBytes);
}

/** Whether half of the memory limit is free. That is more than the default budget for clients. */
export function hasSpareMemory(): boolean {
  const anonymousBytes = readAnonymousBytes();
  return anonymousBytes > 0 && anonymousBytes + readSocketBytes() < memoryLimitBytes() / 2;
}

/** Returns 0 if there is no procfs, or no free descriptor to read it with. */
export function readAnonymousBytes(): number {
  try {
    return 1024 * Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync("/proc/self/status", "latin1"))?.[1] ?? 0);
  } catch {
    return 0;
  }
}

/**
 * Shrinks or grows the budget by one step. Steps are small because freed memory only shows after a garbage collection.
 */
export function followPressure(
  budget: Pick<MemoryBudget, "fullBytes" | "bytesMax" | "usedBytes" | "resize">,
  { excessBytes, bytesMin }: { readonly excessBytes: number; readonly bytesMin: number },
): void {
  const { fullBytes, bytesMax, usedBytes } = budget;
  if (excessBytes > 0) {
    // Lowering a mostly unused budget would have no effect, so it is first cut to twice the bytes in use.
    const lowered = Math.min(bytesMax, 2 * usedBytes) - Math.min(excessBytes, bytesMax / 4);
    budget.resize(Math.floor(Math.max(bytesMin, limitToHeap(fullBytes) / 8, lowered)));
  } else if (bytesMax < fullBytes) budget.resize(Math.ceil(bytesMax + Math.min(fullBytes / 32, -excessBytes / 4)));
}
