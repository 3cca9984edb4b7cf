// The findings of `etcdctl doctor` (src/admin/doctor/catalog.ts) in Chinese, by code.
import type { ConsoleFinding, DoctorParams } from "../../contract.ts";
import type { Formatter } from "./formatter.ts";

type Translations = {
  readonly [Code in keyof DoctorParams]: (
    params: DoctorParams[Code],
    format: Formatter,
  ) => Pick<ConsoleFinding, "text" | "remedy">;
};

const diskRemedy = "请为 etcd 单独使用更快的磁盘（SSD）；慢速磁盘会导致领导者丢失，并拖慢每次写入";
const backupRemedy =
  "请运行 systemctl enable --now etcd-backup.timer，或每天以及每次成员变更后运行 etcdctl snapshot save FILE";

const certificate = (file: string | undefined) => (file === undefined ? "证书" : `证书 ${file} `);
const p99 = (ms: number | null) => (ms === null ? "超出可测量的范围" : `为 ${ms} ms`);
const size = ({ sizeBytes, quotaBytes }: DoctorParams["database-size-ok"], format: Formatter) =>
  `数据库占用 ${format.bytes(sizeBytes)}（配额 ${format.bytes(quotaBytes)}）`;

const translations: Translations = {
  // One server.
  "server-unreachable": (p) => ({
    text: `没有应答：${p.reason ?? "原因未知"}`,
    remedy: "请检查它是否在运行（systemctl status etcd），以及地址和证书是否正确",
  }),
  "server-no-leader": () => ({ text: "没有领导者", remedy: "请检查成员之间的网络，以及是否有半数以上的成员在运行" }),
  "server-error": (p) => ({ text: p.message, remedy: "请查看服务器日志" }),
  "metrics-unavailable": () => ({
    text: "无法在客户端地址读取其指标：磁盘延迟、配额和已打开文件数未知",
    remedy: "请查看服务器的 --listen-metrics-urls",
  }),
  "connection-unencrypted": () => ({
    text: "所有内容都以明文在网络上传输，包括密码",
    remedy: "请为服务器配置证书（--cert-file、--key-file），并为客户端设置 --cacert",
  }),
  "database-size-ok": (p, format) => ({ text: size(p, format) }),
  "database-near-quota": (p, format) => ({
    text: size(p, format),
    remedy:
      "请运行 etcdctl compaction <revision> 和 etcdctl defrag，设置 --auto-compaction-retention，或增大 --quota-backend-bytes；etcdctl du 可显示空间的去向",
  }),
  "database-fragmented": (p, format) => ({
    text: `${size(p, format)}，其中 ${format.bytes(p.freeBytes)} 为空闲空间`,
    remedy: "逐个成员运行 etcdctl defrag 即可释放",
  }),
  "wal-fsync-ok": (p) => ({ text: `WAL fsync 的 p99 ${p99(p.p99Ms)}` }),
  "wal-fsync-slow": (p) => ({ text: `WAL fsync 的 p99 ${p99(p.p99Ms)}；应低于 ${p.limitMs} ms`, remedy: diskRemedy }),
  "backend-commit-ok": (p) => ({ text: `后端提交的 p99 ${p99(p.p99Ms)}` }),
  "backend-commit-slow": (p) => ({
    text: `后端提交的 p99 ${p99(p.p99Ms)}；应低于 ${p.limitMs} ms`,
    remedy: diskRemedy,
  }),
  "file-descriptors-high": (p) => ({
    text: `已使用 ${p.open} 个文件描述符，上限为 ${p.limit}`,
    remedy: "请提高上限（单元文件中的 LimitNOFILE=），或找出是谁打开了这么多连接",
  }),
  "client-memory-high": (p, format) => ({
    text: `最近五分钟内，客户端使用的内存超过了 ${format.bytes(p.budgetBytes)} 预算的一半：${p.clients
      .map((client, at) => `${client}（${format.bytes(p.clientBytes[at]!)}）`)
      .join("、")}`,
    remedy: "请让这些客户端分页读取并及时读取响应，或提高服务器的内存上限（MemoryMax=）",
  }),

  // Certificates, and this machine.
  "certificate-valid": (p) => ({ text: `${certificate(p.file)}有效期至 ${p.date}` }),
  "certificate-expiring": (p) => ({
    text: `${certificate(p.file)}将在 ${p.daysLeft} 天后（${p.date}）过期`,
    remedy: "请更新证书",
  }),
  "certificate-expired": (p) => ({ text: `${certificate(p.file)}已于 ${p.date} 过期`, remedy: "请更新证书" }),
  "tls-verification-disabled": () => ({
    text: "不验证服务器证书（--insecure-skip-tls-verify）：任何人都可以冒充服务器",
    remedy: "请使用 --cacert",
  }),
  "backup-recent": (p) => ({ text: `最新的备份 ${p.path} 已有 ${p.ageHours} 小时` }),
  "backup-stale": (p) => ({ text: `最新的备份 ${p.path} 已有 ${p.ageHours} 小时`, remedy: backupRemedy }),
  "backup-missing": (p) => ({ text: `${p.path} 处没有快照文件`, remedy: backupRemedy }),
  "backup-not-configured": (p) => ({
    text: "本机上未找到备份",
    remedy: `如需每天备份：systemctl enable --now etcd-backup.timer；或指定备份位置：${p.setting}`,
  }),
  "backup-unreadable": (p) => ({
    text: `备份时间未知：${p.reason}`,
    remedy: `请以 root 身份运行 doctor，或指定其他位置：${p.setting}`,
  }),
  "recorder-current": (p) => ({ text: `截至 ${p.lagSeconds} 秒前，变更已记录到修订版本 ${p.revision}` }),
  "recorder-behind": (p) => ({
    text: `最近 ${p.lagSeconds} 秒的变更可能未被记录${p.reason === null ? "" : `：${p.reason}`}`,
    remedy: "请查看 systemctl status etcd-backup-changes",
  }),
  "recorder-stopped": (p) => ({
    text: `${p.path} 的变更记录服务未运行`,
    remedy: "请运行 systemctl start etcd-backup-changes；如果已关闭持续备份，下一次备份会清除此提示",
  }),
  "recorder-copy-failed": (p) => ({
    text: `已记录的变更未能复制到别处：${p.reason}`,
    remedy: "请检查 ETCD_BACKUP_COPY_TO 中的存储桶或命令",
  }),

  // The cluster.
  "cluster-id-mismatch": (p) => ({
    text: `这些端点属于 ${p.clusters.length} 个不同的集群：${p.clusters.map(({ id, endpoints }) => `${id}（${endpoints.join("、")}）`).join("；")}`,
    remedy: "请停止误建的集群（通常是某个丢失数据的成员所建的空集群），并将其成员加入另一个集群",
  }),
  "quorum-ok": () => ({ text: "法定人数有应答，所有被询问的成员都跟随同一个领导者" }),
  "quorum-lost": (p) => ({
    text: `法定人数没有应答：${p.reason}${p.silent?.length > 0 ? `；${p.silent.join("、")} 没有应答` : ""}`,
    remedy:
      "请启动成员，直到半数以上在运行；如果它们已永久丢失，请在幸存的成员上运行 etcdctl cluster recover；没有幸存成员时，请运行 etcdctl restore",
  }),
  "leader-mismatch": () => ({
    text: "成员报告的领导者不一致",
    remedy: "请再次运行 doctor；如果仍然如此，请检查成员之间的网络",
  }),
  "voters-ok": (p) => ({ text: `${p.voters} 个投票成员可承受 ${p.tolerated} 个故障` }),
  "voters-single": () => ({
    text: "只有一个成员：如果它出现故障，集群将不可用",
    remedy: "如需能承受故障的集群，请再添加两个成员（etcdctl member add）",
  }),
  "voters-even": (p) => ({
    text: `${p.voters} 个投票成员可承受 ${p.tolerated} 个故障，与 ${p.voters - 1} 个成员相同`,
    remedy: "请添加或移除一个成员",
  }),
  "voters-too-many": (p) => ({
    text: `有 ${p.voters} 个投票成员：每次写入都要等待其中 ${p.quorum} 个`,
    remedy: `请移除成员，直到不超过 ${p.limit} 个`,
  }),
  "member-unstarted": (p) => ({
    text: `成员 ${p.memberId}（${p.peerUrls.join(", ")}）已添加但从未启动`,
    remedy: `请启动它，或将其移除：etcdctl member remove ${p.memberId}`,
  }),
  "members-not-queried": (p) => ({
    text: `${p.members} 个成员中有 ${p.skipped} 个未被询问`,
    remedy: "请列出全部端点，或使用 --cluster",
  }),
  "alarms-none": () => ({ text: "没有告警" }),
  "alarm-nospace": (p) => ({
    text: `成员 ${p.memberId} 空间不足：集群不再接受写入`,
    remedy:
      "请运行 etcdctl compaction <revision> 和 etcdctl defrag --cluster，或增大 --quota-backend-bytes；然后运行 etcdctl alarm disarm",
  }),
  "alarm-corrupt": (p) => ({
    text: `成员 ${p.memberId} 的数据与其他成员不同`,
    remedy:
      "请比较 etcdctl endpoint hashkv --cluster 的结果；移除该成员，删除其数据，再重新添加；然后运行 etcdctl alarm disarm",
  }),
  "versions-ok": (p) => ({ text: `所有被询问的成员版本均为 ${p.version}` }),
  "versions-mixed": (p) => ({ text: `成员版本不一致：${p.versions.join(", ")}`, remedy: "请逐个成员完成升级" }),
  "clocks-ok": () => ({ text: "时钟一致（精确到秒）" }),
  "clocks-unknown": () => ({ text: "无法比较时钟：并非每台服务器都报告时间", remedy: "请在各台机器上比较：date -u" }),
  "clock-skew": (p) => ({
    text: `${p.endpoint} 的时钟比本机${p.aheadMs > 0 ? "快" : "慢"} ${(Math.abs(p.aheadMs) / 1_000).toFixed(1)} 秒`,
    remedy: "请在每台机器上运行时间同步服务（chrony、systemd-timesyncd）：证书和令牌依赖于时间",
  }),
};

const subjects = new Map([
  ["cluster", "集群"],
  ["backups", "备份"],
]);

/** A finding with an unknown code, as from a newer release, keeps its English text. */
export function findingInChinese(finding: ConsoleFinding, format: Formatter): ConsoleFinding {
  const { about, code = "", params = {} } = finding;
  const translate = Object.hasOwn(translations, code) ? translations[code as keyof Translations] : undefined;
  return { ...finding, about: subjects.get(about) ?? about, ...translate?.(params as never, format) };
}
