// The alarms of all members. They are replicated, so every member has the same ones. Stored in bucket `alarm`: the key
// is an encoded AlarmMember, the value empty.

import { emptyBytes, etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Backend } from "../backend/index.ts";

type AlarmMember = etcdserverpb.AlarmMember;
type AlarmType = etcdserverpb.AlarmType;
const { AlarmMember, AlarmType } = etcdserverpb;

export interface Alarms {
  readonly isEmpty: boolean;
  /** Whether any member has raised an alarm of this type. */
  isActive(type: AlarmType): boolean;
  /** Lists the alarms of one type, or all alarms if the type is NONE. */
  list(type: AlarmType): readonly AlarmMember[];
  /** Raises an alarm, unless it is already raised; returns it in both cases. */
  activate(memberId: bigint, type: AlarmType): readonly AlarmMember[];
  /** Returns the cleared alarm; nothing if this member had not raised one of this type. */
  deactivate(memberId: bigint, type: AlarmType): readonly AlarmMember[];
}

/** Loads the alarms from the backend. @throws {BackendError} @throws {ProtobufError} if a key is not an AlarmMember. */
export async function loadAlarms(backend: Backend): Promise<Alarms> {
  const alarms = new StoredAlarms(backend);
  for await (const chunk of backend.entries("alarm")) {
    for (const entry of chunk) alarms.restore(AlarmMember.decode(entry.key));
  }
  return alarms;
}

function alarmKey({ memberId, alarm }: AlarmMember): string {
  return `${alarm} ${memberId}`;
}

class StoredAlarms implements Alarms {
  readonly #backend: Backend;
  readonly #active = new Map<string, AlarmMember>();

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  restore(member: AlarmMember): void {
    this.#active.set(alarmKey(member), member);
  }

  get isEmpty(): boolean {
    return this.#active.size === 0;
  }

  isActive(type: AlarmType): boolean {
    return this.list(type).length > 0;
  }

  list(type: AlarmType): readonly AlarmMember[] {
    const all = [...this.#active.values()];
    return type === AlarmType.NONE ? all : all.filter((member) => member.alarm === type);
  }

  activate(memberId: bigint, type: AlarmType): readonly AlarmMember[] {
    const member = AlarmMember.create({ memberId, alarm: type });
    const raised = this.#active.get(alarmKey(member));
    if (raised !== undefined) return [raised];
    this.#active.set(alarmKey(member), member);
    this.#backend.put("alarm", AlarmMember.encode(member), emptyBytes);
    return [member];
  }

  deactivate(memberId: bigint, type: AlarmType): readonly AlarmMember[] {
    const member = AlarmMember.create({ memberId, alarm: type });
    if (!this.#active.delete(alarmKey(member))) return [];
    this.#backend.delete("alarm", AlarmMember.encode(member));
    return [member];
  }
}
