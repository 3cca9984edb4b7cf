import type { Metadata } from "../../../wire/grpc/index.ts";
import { intermediaryField, localClientMark } from "../../../wire/http/index.ts";
import type { HeaderPair } from "../../../wire/http2/index.ts";
import type { ClientSession } from "../members/member-pool.ts";

/** The client for whom the proxy calls a member. */
export interface Caller {
  readonly session: ClientSession;
  /** Sent with each call. */
  readonly metadata: readonly HeaderPair[];
}

/** It is compared by identity, so that an equal field from a client does not count. */
export const localClientField: HeaderPair = [intermediaryField, localClientMark];

const credentialNames = ["token", "authorization"];

/** The fields that identify a user to members. */
export function listCredentials(metadata: Metadata): HeaderPair[] {
  return [...metadata.entries()].filter(([name, value]) => value !== "" && credentialNames.includes(name));
}

/** Callers share a watch or a renewal only if this is equal, so that a member would treat them alike. */
export function formatIdentity(metadata: readonly HeaderPair[]): string {
  const fields = metadata.filter(([name]) => name === "hasleader" || credentialNames.includes(name));
  return JSON.stringify([metadata.includes(localClientField), fields]);
}
