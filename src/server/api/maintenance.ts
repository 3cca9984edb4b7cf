import { applianceCommit, applianceVersion, etcdError, Semaphore, SharedRuns } from "../../platform/base/index.ts";
import { type ServiceMethod, unary } from "../../wire/grpc/index.ts";
import { enumName, etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";

const {
  AlarmAction,
  AlarmResponse,
  AlarmType,
  ApplianceBuild,
  DefragmentResponse,
  DowngradeInfo,
  DowngradeResponse,
  HashKVResponse,
  HashResponse,
  MoveLeaderResponse,
  StatusResponse,
} = etcdserverpb;
const { DowngradeAction } = etcdserverpb;
const shapes = services["etcdserverpb.Maintenance"];

/** etcdserverpb.Maintenance: operations on a single member. */
export function maintenanceService(member: Member, version: string): readonly ServiceMethod[] {
  // Hashing and defragmenting read the whole store, cannot be cancelled, and delay compactions. Therefore only one hash
  // and one defragmentation run at a time.
  const hashes = new Semaphore(1);
  const defragmentations = new SharedRuns<"store", void>();
  return [
    unary(shapes.Alarm, async (request, call) => {
      const to = request.action === AlarmAction.GET ? "enter" : "administer";
      member.users.check(identify(member, call), { to });
      const alarms = await member.alarms.request(request);
      return AlarmResponse.create({ header: member.header(), alarms });
    }),
    unary(shapes.Status, (request) => status(member, { ...request, version })),
    unary(shapes.Defragment, async () => {
      await defragmentations.run("store", () => member.storage.defragment());
      return DefragmentResponse.create();
    }),
    unary(shapes.Hash, async (_request, call) => {
      const hash = await hashes.run(() => member.storage.hash(), call);
      return HashResponse.create({ header: member.header(), hash });
    }),
    unary(shapes.HashKV, async ({ revision }, call) => {
      const { currentRevision, ...hashed } = await hashes.run(() => member.storage.hashKv(revision), call);
      return HashKVResponse.create({ header: member.header(currentRevision), ...hashed });
    }),
    unary(shapes.MoveLeader, async ({ targetId }) => {
      await member.moveLeader(targetId);
      return MoveLeaderResponse.create();
    }),
    unary(shapes.Downgrade, async (request) => {
      const version = await downgrade(member, request);
      return DowngradeResponse.create({ header: member.header(), version });
    }),
  ];
}

function downgrade({ downgrades }: Member, { action, version }: etcdserverpb.DowngradeRequest): Promise<string> {
  switch (action) {
    case DowngradeAction.VALIDATE:
      return downgrades.validate(version);
    case DowngradeAction.ENABLE:
      return downgrades.enable(version);
    case DowngradeAction.CANCEL:
      return downgrades.cancel();
    default:
      throw etcdError("UnknownMethod");
  }
}

function status(
  member: Member,
  { version, withAppliance }: etcdserverpb.StatusRequest & { readonly version: string },
): etcdserverpb.StatusResponse {
  const { raft } = member;
  return StatusResponse.create({
    header: member.header(),
    version,
    dbSize: member.storage.sizeBytes,
    dbSizeInUse: member.storage.sizeInUseBytes,
    dbSizeQuota: member.storage.quotaBytes,
    leader: raft.leader,
    raftIndex: raft.committedIndex,
    raftTerm: raft.appliedTerm,
    raftAppliedIndex: raft.appliedIndex,
    isLearner: member.status.isLearner,
    errors: statusErrors(member),
    storageVersion: member.status.storageVersion ?? "",
    downgradeInfo: DowngradeInfo.create(member.status.downgrade),
    appliance: withAppliance
      ? ApplianceBuild.create({ version: applianceVersion, commit: applianceCommit })
      : undefined,
  });
}

function statusErrors(member: Member): string[] {
  const errors = member.alarms.active().map(alarmText);
  return member.raft.leader === 0n ? ["etcdserver: no leader", ...errors] : errors;
}

/** Like protobuf's text format, in which upstream etcd prints an alarm: zero fields are omitted. */
export function alarmText({ memberId, alarm }: etcdserverpb.AlarmMember): string {
  const member = memberId === 0n ? [] : [`memberID:${memberId}`];
  const type = alarm === AlarmType.NONE ? [] : [`alarm:${enumName(AlarmType, alarm)}`];
  return [...member, ...type].join(" ");
}
