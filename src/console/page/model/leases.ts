import { code, type Gateway, RejectedError } from "./gateway.ts";

/** The ID in etcdctl's format. */
export function leaseHex(id: string): string {
  return BigInt.asUintN(64, BigInt(id)).toString(16);
}

/** This needs no permission for the lease's keys. */
export async function leaseExists(gateway: Gateway, id: string, signal: AbortSignal): Promise<boolean> {
  const { TTL = "0" } = await gateway.call<{ TTL?: string }>("lease/timetolive", { ID: id }, { signal });
  return Number(TTL) >= 0;
}

export function isLeaseMissing(error: unknown): boolean {
  return error instanceof RejectedError && error.code === code.notFound;
}
