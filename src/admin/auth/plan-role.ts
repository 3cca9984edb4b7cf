import { includesAccess, isSameRange, planReplacement } from "../../store/auth/index.ts";
import { authpb, etcdserverpb as pb, services } from "../../wire/protobuf/index.ts";
import type { Step } from "../cluster/steps.ts";
import { type Call, step } from "./steps.ts";

type Permission = authpb.Permission;

const auth = services["etcdserverpb.Auth"];

interface WantedRole {
  readonly name: string;
  readonly wanted: readonly Permission[];
  readonly exists: boolean;
}

export interface RoleChanges extends Pick<WantedRole, "wanted" | "exists"> {
  readonly present: readonly Permission[];
  /** After these steps, the role has its present and its wanted permissions. */
  readonly additions: readonly Step[];
  readonly removals: readonly Step[];
}

/** The changes that give a role exactly these permissions. */
export async function planRole(call: Call, { name, wanted, exists }: WantedRole): Promise<RoleChanges> {
  const add = step(`add the role ${name}`, () => call(auth.RoleAdd, pb.AuthRoleAddRequest.create({ name })));
  const additions = exists ? [] : [add];
  const removals: Step[] = [];
  // The role root has all permissions, whatever is granted to it.
  if (name === "root") return { wanted, exists, present: [], additions, removals };
  const read = async () => (await call(auth.RoleGet, pb.AuthRoleGetRequest.create({ role: name }))).perm;
  const grant = (perm: Permission) =>
    call(auth.RoleGrantPermission, pb.AuthRoleGrantPermissionRequest.create({ name, perm }));
  const revoke = ({ key, rangeEnd }: Permission) =>
    call(auth.RoleRevokePermission, pb.AuthRoleRevokePermissionRequest.create({ role: name, key, rangeEnd }));
  const replace = async (wantedPerm: Permission): Promise<void> => {
    for (const { kind, perm } of planReplacement(await read(), wantedPerm)) await { grant, revoke }[kind](perm);
  };
  const present = exists ? await read() : [];
  for (const perm of wanted) {
    const same = present.filter((one) => isSameRange(one, perm));
    const isMissing = !same.some((one) => includesAccess(one, perm));
    // A grant can replace the old permission, whose access must stay until the removals.
    const wider = same.length === 0 ? perm : { ...perm, permType: authpb.PermissionType.READWRITE };
    if (isMissing) additions.push(step(`grant ${formatPermission(wider)} to the role ${name}`, () => grant(wider)));
    const afterGrant = isMissing && planReplacement(present, wider).length === 1 ? [wider] : same;
    if (afterGrant.length === 1 && afterGrant[0]!.permType === perm.permType) continue;
    removals.push(step(`leave only ${formatPermission(perm)} to the role ${name}`, () => replace(perm)));
  }
  // One revocation removes all permissions for its range.
  const revoked: Permission[] = [];
  for (const perm of present) {
    if ([wanted, revoked].some((list) => list.some((one) => isSameRange(one, perm)))) continue;
    revoked.push(perm);
    removals.push(step(`revoke ${formatPermission(perm)} from the role ${name}`, () => revoke(perm)));
  }
  return { wanted, exists, present, additions, removals };
}

function formatPermission({ key, permType, rangeEnd }: Permission): string {
  const [from, to] = [key, rangeEnd].map((bytes) => JSON.stringify(bytes.toString()));
  return `${["read", "write", "readwrite"][permType]} on ${rangeEnd.length === 0 ? from : `[${from}, ${to})`}`;
}
