// The findings of `etcdctl doctor` (src/admin/doctor/catalog.ts) in Chinese, by code.
import type { ConsoleFinding, DoctorParams } from "../../contract.ts";
import type { Formatter } from "./formatter.ts";

type Translations = {
  readonly [Code in keyof DoctorParams]: (
    params: DoctorParams[Code],
    format: Formatter,
  ) => Pick<ConsoleFinding, "text" | "remedy">;
};

const afreshRemedy = "请更正设置；如需放弃现有数据重新开始，请停止 etcd，移走其数据目录，然后启动";
const diskRemedy = ({ isCpuStarved }: DoctorParams["wal-fsync-slow"]): string =>
  isCpuStarved
    ? "请先解决其等待 CPU 的问题，该时间包含这部分等待；磁盘可能并不慢"
    : "请为 etcd 单独使用更快的磁盘（SSD）；慢速磁盘会导致领导者丢失，并拖慢每次写入";
const backupRemedy = (unit: string) =>
  `请运行 systemctl enable --now ${unit}.timer && systemctl start ${unit}；没有 systemd 时，请每天运行 etcdctl backup`;

const spaceRemedy = "请释放其数据目录或 WAL 所在磁盘的空间，或扩大磁盘；无需重启";
const restartRemedy = "在其机器上运行 systemctl restart etcd";
const silences = {
  refused: { text: "（没有进程监听此地址）", remedy: "请在其机器上运行 systemctl start etcd" },
  timeout: {
    text: "（进程挂起或仍在启动，或其机器不可达）",
    remedy: "请在其机器上查看 systemctl status etcd；如果进程挂起，请运行 systemctl restart etcd",
  },
  tls: {
    text: "（它接受连接，因此原因很可能是 TLS）",
    remedy: "请在成员的机器上以 root 身份运行 doctor，或检查端点的协议以及 --cacert、--cert 和 --key",
  },
  unknown: { text: "", remedy: "请检查它是否在运行（systemctl status etcd），以及地址和证书是否正确" },
};

function certificate({ file, setting = "--cert-file" }: DoctorParams["certificate-valid"]): string {
  if (file !== undefined) return `证书 ${file} `;
  return setting === "--cert-file" ? "证书" : `${setting} 中的证书`;
}

function adviseRenewal({ setting, holder, isCa, daysLeft }: DoctorParams["certificate-valid"]): string {
  if (isCa && daysLeft < 0)
    return "如果时钟正确，请只在一台持有 CA 的机器上运行 etcdctl certs rotate-ca --force，并按输出复制文件；如果 CA 在别处，请替换该文件";
  if (holder === undefined && isCa)
    return "请更新证书：在任一成员上运行 etcdctl certs rotate-ca；如果 CA 在别处，请替换该文件";
  if (holder === undefined)
    return "请更新证书：在持有 CA 的机器上运行 etcdctl certs renew NAME（NAME 为其成员、代理或客户端的名称）；如果 CA 在别处，请替换该文件";
  const command = setting?.endsWith("-ca-file") ? "rotate-ca" : `renew ${holder}`;
  return `请更新证书：在其机器上运行 etcdctl certs ${command}；如果 CA 在别处，请替换该文件`;
}

const reissueRemedy = "请在持有集群 CA 的成员上为它运行 etcdctl certs issue member NAME=ADDRESS，并按输出复制文件";

function describeAlignment({ setting, peer, peerValue }: DoctorParams["setting-differs"]): string {
  if (peerValue === "unset") return `请删除 ${setting}`;
  return peerValue === "set" ? `请从 ${peer} 的设置中复制 ${setting}` : `请设置 ${setting}=${peerValue}`;
}

const certificateFaults = {
  serverAuth: "其扩展密钥用途缺少 serverAuth",
  clientAuth: "其扩展密钥用途缺少 clientAuth",
  host: "其 SAN 缺少某个公布的主机",
  chain: "它没有通向 --peer-trusted-ca-file 中任何 CA 的有效证书链",
  malformed: "其格式有误",
} as const;

const renewalObstacles = {
  "no-ca": {
    text: "它没有 CA 的副本",
    remedy:
      "请启动一个持有 pki/authority.json 的成员，或恢复该文件；如果没有共享的 CA，请取消设置 ETCD_AUTO_RENEW_CERTS",
  },
  "other-ca": { text: "其证书不是由它的 authority.json 中的 CA 签发的", remedy: reissueRemedy },
  revoked: { text: "其证书已被吊销", remedy: reissueRemedy },
  failing: {
    text: "上一次尝试失败",
    remedy: '请修复其日志中 "cannot renew the certificates" 所述的错误，并在其机器上运行 systemctl restart etcd',
  },
  unreplaceable: {
    text: "其 TLS 文件未设置，或是 systemd 凭据",
    remedy: "请取消设置 ETCD_AUTO_RENEW_CERTS，并用 etcdctl certs renew 或您自己的 CA 更新证书",
  },
};

function adviseOnCorruption({ unchecked }: DoctorParams["alarm-corrupt"]): string {
  if (unchecked === undefined)
    return "请先修复 etcdctl doctor --cluster 指出数据有问题的成员，然后运行 etcdctl alarm disarm";
  if (unchecked.length === 0) return "所有成员的数据一致：请运行 etcdctl alarm disarm";
  return `多数成员的数据一致，但无法比较 ${unchecked.join("、")}：请停止那里的 etcd，运行 etcdctl alarm disarm，并替换数据曾不一致的成员`;
}

const describeData = (summary: string) => (p: DoctorParams["data-damaged"]) => ({
  text: `${summary}：${p.detail}`,
  remedy: p.remedy === "" ? "请等待：该成员会自行修复" : `处理方法：${p.remedy}`,
});
const p99 = (ms: number | null) => (ms === null ? "超出可测量的范围" : `为 ${ms} ms`);
const size = ({ sizeBytes, quotaBytes }: DoctorParams["database-size-ok"], format: Formatter) =>
  `数据库占用 ${format.bytes(sizeBytes)}（配额 ${format.bytes(quotaBytes)}）`;

const translations: Translations = {
  // One server.
  "server-unreachable": (p) => ({
    text: `没有应答：${p.reason ?? "原因未知"}${silences[p.cause ?? "unknown"].text}`,
    remedy: silences[p.cause ?? "unknown"].remedy,
  }),
  "server-no-leader": (p) => ({
    text: p.isIsolated ? "没有领导者：它与仍有法定人数的其他成员断开了连接" : "没有领导者",
    remedy: p.isIsolated
      ? "请恢复它与其他成员的对等地址之间的网络；其机器上的 systemctl status etcd 会显示错误"
      : "请检查成员之间的网络，以及是否有半数以上的成员在运行",
  }),
  "cors-allows-all": () => ({
    text: "--cors 为 *：任何网页都能通过可访问它的浏览器向它发送请求",
    remedy: "请从其设置中删除 ETCD_CORS，或只列出需要的来源",
  }),
  "login-required": () => ({
    text: "未检查其版本、数据库大小和数据：这需要具有 root 角色的用户",
    remedy: "请使用 --user 运行 doctor，或设置 ETCDCTL_USER",
  }),
  "service-unit-hidden": (p) => ({
    text: `当前生效的是 ${p.path}，而不是带有看门狗和沙箱的软件包单元`,
    remedy: "如需改用软件包单元，请参阅手册的 reference/installations.md",
  }),
  "backup-unit-hidden": (p) => ({
    text: `${p.path} 遮盖了软件包中的同名单元，因此本产品的备份不会按文档工作`,
    remedy: "如需使用这些备份，请停用该单元，将其改名后重新启用",
  }),
  "service-status": (p) => ({ text: `其状态行为：${p.status}`, remedy: `请查看 journalctl -u ${p.unit}` }),
  "settings-unreadable": (p) => ({ text: `未检查本机的设置：${p.reason}`, remedy: "请以 root 身份运行 doctor" }),
  "role-differs": (p) => ({
    text: `数据目录使它成为${p.actual === "proxy" ? "代理" : "成员"}，这与 ETCD_PROXY 不符`,
    remedy: afreshRemedy,
  }),
  "cluster-differs": (p) => ({
    text: `ETCD_INITIAL_CLUSTER 列出了 ${p.peers.join("、")}，但其数据所属的集群没有这些成员`,
    remedy: afreshRemedy,
  }),
  "proxy-cluster-differs": () => ({
    text: "ETCD_PROXY_ENDPOINTS 指向的集群不是该代理最初加入且仍在使用的集群",
    remedy: "请更正设置；如需切换，请停止 etcd，删除其数据目录中的 proxy/cluster，然后启动",
  }),
  "admin-locked-out": () => ({
    text: "没有管理员能够登录：他们都没有密码，且 --client-cert-auth 未启用",
    remedy: "请按照手册中的 how-to/root-password.md 使用证书登录",
  }),
  "settings-unchecked": () => ({ text: "无法检查设置", remedy: "请运行 etcd --check-config" }),
  "settings-unstartable": (p) => ({ text: `下次启动将会失败：${p.reason}`, remedy: `请修正设置：${p.remedy}` }),
  "settings-peer-urls-differ": (p) => ({
    text: `${p.setting} 为 ${p.urls.join()}，但其他成员连接的是 ${p.listed.join()}`,
    remedy: "请在下次重启前修正该设置，或用 etcdctl member update ID --peer-urls URLS 修正该成员的地址",
  }),
  "root-certificate-left": (p) => ({
    text: `etcdctl init 留在 ${p.machine} 上的客户端证书仍然有效，可以 root 身份访问`,
    remedy: "请运行 etcdctl certs revoke root；如有程序使用该证书，请用 etcdctl certs issue client root 为其签发新文件",
  }),
  "keys-left": (p) => ({
    text: `${p.path} 中有其私钥的副本，而该机器已收到这些私钥`,
    remedy: `请删除目录 ${p.path}`,
  }),
  "machine-lost": (p) => ({
    text: "该机器的成员已被移除，但其证书仍可以 root 身份访问",
    remedy: `请运行 etcdctl certs revoke ${p.machineId}`,
  }),
  "peer-urls-dead": (p) => ({
    text: `无法与 ${p.peers.join("、")} 的某个对等地址建立新连接`,
    remedy:
      "成员重启后可能无法重新加入：请对比 etcdctl member list 与它们的 --listen-peer-urls，用 etcdctl member update ID --peer-urls URLS 修正错误的地址，并检查防火墙和对等证书",
  }),
  "member-cloned": (p) => ({
    text: `拒绝了 ${p.peer} 的克隆：另一个具有相同成员 ID 的进程正从 ${p.address} 连接`,
    remedy: "请在克隆的机器上运行 systemctl disable --now etcd；如需让该机器成为成员，请不带复制的数据重新添加它",
  }),
  "peers-unreachable": (p) => ({
    text: `无法连接 ${p.peers.join("、")}`,
    remedy: "请检查那里的 etcd 是否在运行（systemctl status etcd），以及对等地址之间的网络",
  }),
  "disk-full": () => ({ text: "磁盘已满，因此它拒绝写入", remedy: spaceRemedy }),
  "disk-nearly-full": (p, format) => ({
    text: `磁盘已使用 ${p.usedPercent}%（剩余 ${format.bytes(p.freeBytes)}）`,
    remedy: spaceRemedy,
  }),
  "disk-slow": (p) => ({
    text: `磁盘缓慢：一次 WAL fsync 需要 ${p.fsyncMs} ms`,
    remedy: "请停止该磁盘上的其他繁重 I/O，或改用更快的磁盘",
  }),
  "data-damaged": describeData("数据已损坏"),
  "data-diverged": describeData("数据与多数成员不一致"),
  "data-disputed": describeData("没有多数成员确认其数据"),
  "data-repairing": describeData("正在修复数据"),
  "data-failing-disk": describeData("磁盘出现故障"),
  "data-kept": (p) => ({
    text: "已保留原有的后端：其中可能有其他成员缺少的写入",
    remedy: `如果其他成员曾被还原到较旧的副本，请参阅手册的 how-to/repair.md；否则请在其机器上运行 rm -r ${p.path}`,
  }),
  "data-repaired": (p) => ({
    text: `最近 7 天内其数据被修复过 ${p.repairs} 次`,
    remedy: `请检查其机器的磁盘和内存；最近一次的原因：${p.reason}`,
  }),
  "clock-differs": (p) => ({
    text: `时钟比 ${p.peer} ${p.aheadMs > 0 ? "快" : "慢"} ${Math.round(Math.abs(p.aheadMs) / 1_000)} 秒`,
    remedy: "请在其机器上运行 timedatectl set-ntp true：证书、令牌和备份依赖于时间",
  }),
  "setting-differs": (p) => ({
    text: `${p.setting} 为 ${p.value}，但在 ${p.peer} 上为 ${p.peerValue}`,
    remedy: `${describeAlignment(p)} 并${restartRemedy}，或修改其他成员`,
  }),
  "certificate-rejected": (p) => ({
    text: `新连接将拒绝 ${p.setting} 中的证书：${certificateFaults[p.reason]}`,
    remedy: "请在任何成员重启之前更换证书；成员会自动重新加载",
  }),
  "access-unrestricted": () => ({
    text: "任何能访问它的主机都可以读取和修改全部数据：它既不要求客户端证书，也不要求用户",
    remedy: "请按手册的 how-to/enable-tls.md 要求客户端证书，或启用身份验证",
  }),
  "compaction-missing": () => ({
    text: "历史从未被压缩，且自动压缩已关闭：数据库将持续增长，直到拒绝写入",
    remedy: "请在所有成员上设置 ETCD_AUTO_COMPACTION_RETENTION=24h，除非有客户端（如 Kubernetes）负责压缩",
  }),
  "service-not-enabled": (p) => ({
    text: "正在运行，但机器重启后不会启动",
    remedy: `请运行 systemctl enable ${p.unit}`,
  }),
  "release-differs": (p) => ({
    text: `运行的版本为 ${p.running}，但 ${p.peer} 运行 ${p.peerValue}`,
    remedy: "请在所有机器上安装相同的版本，并逐台运行 systemctl restart etcd",
  }),
  "restart-pending": (p) => ({
    text: `运行的版本为 ${p.running}，但已安装 ${p.installed ?? "另一个程序文件"}`,
    remedy: `请在其他成员健康时，${restartRemedy}`,
  }),
  "renewal-blocked": (p) => ({
    text: `无法更新其证书：${renewalObstacles[p.reason].text}`,
    remedy: renewalObstacles[p.reason].remedy,
  }),
  "proxies-cloned": (p) => ({
    text: `有 ${p.certificates} 个代理证书同时被多台主机使用`,
    remedy:
      "请用 etcdctl cluster proxies 找出这些主机，并用 etcdctl cluster add-proxy NAME=ADDRESS 为每台主机指定单独的名称",
  }),
  "proxy-no-members": ({ reason = "unreachable" }) => ({
    text: {
      expired: "此代理的证书已过期",
      rejected: "成员在 TLS 握手后关闭了此代理的连接：其证书可能已被吊销",
      unreachable: "此代理无法连接任何成员",
    }[reason],
    remedy:
      reason !== "unreachable"
        ? "请在成员上用 etcdctl cluster add-proxy NAME=ADDRESS 生成新的加入文件，并在此运行 etcdctl init --from NAME.join，或安装自有 CA 签发的新证书；成员的日志中有具体原因"
        : "请恢复代理与成员之间的网络，或启动成员；代理的日志中有错误信息",
  }),
  "proxy-no-leader": () => ({
    text: "此代理能连接的成员都没有领导者",
    remedy: "请在成员的机器上运行 etcdctl doctor --cluster",
  }),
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
      "请用 etcdctl endpoint status -w fields 输出的 Revision 运行 etcdctl compaction --physical <revision>，如有成员运行上游 etcd，再运行 etcdctl defrag --cluster；或设置 --auto-compaction-retention，或增大 --quota-backend-bytes；etcdctl du --history 可显示空间的去向",
  }),
  "database-fragmented": (p, format) => ({
    text: `${size(p, format)}，其中 ${format.bytes(p.freeBytes)} 为空闲空间`,
    remedy: "运行 etcdctl defrag --cluster 即可释放，它每次阻塞一个成员",
  }),
  "wal-fsync-ok": (p) => ({ text: `WAL fsync 的 p99 ${p99(p.p99Ms)}` }),
  "wal-fsync-slow": (p) => ({
    text: `WAL fsync 的 p99 ${p99(p.p99Ms)}；应低于 ${p.limitMs} ms`,
    remedy: diskRemedy(p),
  }),
  "backend-commit-ok": (p) => ({ text: `后端提交的 p99 ${p99(p.p99Ms)}` }),
  "backend-commit-slow": (p) => ({
    text: `后端提交的 p99 ${p99(p.p99Ms)}；应低于 ${p.limitMs} ms`,
    remedy: diskRemedy(p),
  }),
  "file-descriptors-high": (p) => ({
    text: `已使用 ${p.open} 个文件描述符，上限为 ${p.limit}`,
    remedy: "请提高上限（单元文件中的 LimitNOFILE=），或找出是谁打开了这么多连接",
  }),
  "cpu-wait-high": (p) => ({
    text: `最近一分钟内有 ${p.waitPercent}% 的时间在等待 CPU`,
    remedy: "请提高其 CPU 优先级（CPUWeight= 或容器的 CPU 请求），或将其他负载移出该机器",
  }),
  "client-memory-high": (p, format) => ({
    text: `最近五分钟内，客户端使用的内存超过了 ${format.bytes(p.budgetBytes)} 预算的一半：${p.clients
      .map((client, at) => `${client}（${format.bytes(p.clientBytes[at]!)}）`)
      .join("、")}`,
    remedy: "请让这些客户端分页读取并及时读取响应，或提高服务器的内存上限（MemoryMax=）",
  }),

  // Certificates, and this machine.
  "certificate-valid": (p) => ({ text: `${certificate(p)}有效期至 ${p.date}` }),
  "certificate-expiring": (p) => ({
    text: `${certificate(p)}将在 ${p.daysLeft} 天后（${p.date}）过期`,
    remedy: adviseRenewal(p),
  }),
  "certificate-expired": (p) => ({ text: `${certificate(p)}已于 ${p.date} 过期`, remedy: adviseRenewal(p) }),
  "tls-verification-disabled": () => ({
    text: "不验证服务器证书（--insecure-skip-tls-verify）：任何人都可以冒充服务器",
    remedy: "请使用 --cacert",
  }),
  "backup-recent": (p) => ({ text: `最新的备份 ${p.path} 已有 ${p.ageHours} 小时` }),
  "backup-stale": (p) => ({ text: `最新的备份 ${p.path} 已有 ${p.ageHours} 小时`, remedy: backupRemedy(p.unit) }),
  "backup-future": (p) => ({
    text: `最新的备份 ${p.path} 的时间 ${p.takenAt} 在未来：本机时钟曾经或仍然有误`,
    remedy: `请用 timedatectl 检查时钟，然后运行 systemctl start ${p.unit}`,
  }),
  "backup-unverified": (p) => ({
    text: `最新的备份 ${p.path} 未经验证：${p.reason}`,
    remedy: `请在本机能连接多数成员后运行 systemctl start ${p.unit}`,
  }),
  "backup-copy-failed": (p) => ({
    text: `部分备份未能复制到别处：${p.reason}`,
    remedy: `请检查 ETCD_BACKUP_COPY_TO 中的存储桶或命令，然后运行 systemctl start ${p.unit}`,
  }),
  "backup-missing": (p) => ({ text: `${p.path} 处没有快照文件`, remedy: backupRemedy(p.unit) }),
  "backup-not-enabled": (p) => ({
    text: "此成员不做备份：若其他机器丢失，它无法恢复集群",
    remedy: backupRemedy(p.unit),
  }),
  "backup-pending": (p) => ({
    text: "备份在一小时内刚启用，尚未有一份成功",
    remedy: `如需立即备份，请运行 systemctl start ${p.unit}`,
  }),
  "backup-of-cluster": (p) => ({
    text: `集群最新的已验证备份在 ${p.machine} 上，已有 ${p.ageHours} 小时`,
    remedy: "在本机有较新的备份之前，请在该机器上开始恢复",
  }),
  "backup-not-configured": (p) => ({
    text: "本机上未找到备份",
    remedy: `如需每天备份：systemctl enable --now etcd-backup.timer && systemctl start etcd-backup；或指定备份位置：${p.setting}`,
  }),
  "backup-unreadable": (p) => ({
    text: `备份时间未知：${p.reason}`,
    remedy: `请以 root 身份运行 doctor，或指定其他位置：${p.setting}`,
  }),
  "recorder-current": (p) => ({ text: `截至 ${p.lagSeconds} 秒前，变更已记录到修订版本 ${p.revision}` }),
  "recorder-behind": (p) => ({
    text: `最近 ${p.lagSeconds} 秒的变更可能未被记录${p.reason === null ? "" : `：${p.reason}`}`,
    remedy: `请查看 systemctl status ${p.unit}`,
  }),
  "recorder-stopped": (p) => ({
    text: `${p.path} 的变更记录服务未运行`,
    remedy: `请运行 systemctl start ${p.unit}；如果已关闭持续备份，下一次备份会清除此提示`,
  }),
  "recorder-copy-failed": (p) => ({
    text: `已记录的变更未能复制到别处：${p.reason}`,
    remedy: `请检查 ETCD_BACKUP_COPY_TO 中的存储桶或命令，然后运行 systemctl restart ${p.unit}`,
  }),

  // The cluster.
  "cluster-id-mismatch": (p) => ({
    text: `这些端点属于 ${p.clusters.length} 个不同的集群：${p.clusters.map(({ id, endpoints }) => `${id}（${endpoints.join("、")}）`).join("；")}`,
    remedy: "请停止误建的集群（通常是某个丢失数据的成员所建的空集群），并将其成员加入另一个集群",
  }),
  "quorum-ok": (p) => ({ text: `法定人数有应答${p.isUnanimous ? "，所有被询问的成员都跟随同一个领导者" : ""}` }),
  "quorum-unknown": (p) => ({
    text: `无法从本机确认法定人数：${p.reason}`,
    remedy: "请解决其他问题，或在另一个成员的机器上再次运行 etcdctl doctor --cluster",
  }),
  "quorum-lost": (p) => ({
    text: `法定人数没有应答：${p.reason}${p.silent?.length > 0 ? `；${p.silent.join("、")} 没有应答` : ""}`,
    remedy: p.isMajorityRunning
      ? "多数成员在运行：请解决这些成员的问题，并检查其对等地址之间的网络"
      : "请在它们的机器上运行 systemctl start etcd；仅当它们已永久丢失时，才在幸存的成员上运行 etcdctl cluster recover",
  }),
  "leader-mismatch": () => ({
    text: "成员报告的领导者不一致",
    remedy: "请再次运行 doctor；如果仍然如此，请检查成员之间的网络",
  }),
  "voters-ok": (p) => ({ text: `${p.voters} 个投票成员可承受 ${p.tolerated} 个故障` }),
  "voters-single": () => ({
    text: "只有一个成员：如果它出现故障，集群将不可用",
    remedy: "如需能承受故障的集群，请再添加两个成员（etcdctl cluster grow NAME=ADDRESS,NAME=ADDRESS）",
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
    remedy: `请启动它，或将其移除（需要法定人数）：etcdctl member remove ${p.memberId}`,
  }),
  "members-not-queried": (p) => ({
    text: `${p.members} 个成员中有 ${p.skipped} 个未被询问`,
    remedy: p.isProxied ? "请在成员的机器上运行 etcdctl doctor --cluster" : "请列出全部端点，或使用 --cluster",
  }),
  "alarms-none": () => ({ text: "没有告警" }),
  "alarm-nospace": (p) => ({
    text: `${p.member === null ? "" : `${p.member} 的`}数据库已达到配额：集群不再接受写入`,
    remedy: `请依次运行 etcdctl compaction --physical ${p.revision}、etcdctl defrag --cluster（仅当有成员运行上游 etcd 时）和 etcdctl alarm disarm；如果告警再次出现，请删除键或增大 --quota-backend-bytes`,
  }),
  "alarm-corrupt": (p) => ({
    text: `已触发${p.member === null ? "" : `针对 ${p.member} 的`} CORRUPT 告警：集群不再接受写入`,
    remedy: adviseOnCorruption(p),
  }),
  "hashes-ok": (p) => ({ text: `${p.peers.join("、")} 在修订版本 ${p.revision} 的数据一致` }),
  "hash-mismatch": (p) => ({
    text: `它在修订版本 ${p.revision} 的数据与多数成员（${p.peers.join("、")}）不同`,
    remedy:
      "如果 ETCD_AUTO_REPAIR=true 且已启用数据检查，它会在下次检查时自行修复；否则请在其机器上运行 systemctl stop etcd，在另一台机器上运行 etcdctl alarm disarm，然后在其机器上运行 etcdctl init --replace NAME --endpoints URL（填入它的名称和另一个成员的客户端地址）",
  }),
  "hashes-disputed": (p) => ({
    text: `${p.peers.join("、")} 在修订版本 ${p.revision} 的数据不同，且没有多数成员一致`,
    remedy:
      "请保留所有数据目录；启动已停止的成员，然后再次运行 etcdctl doctor --cluster；如果所有成员都在运行而数据仍然不同，请从备份恢复",
  }),
  "hashes-unknown": (p) => ({
    text: `无法比较部分成员的数据：${p.reason}`,
    remedy: "请再次运行 doctor；启用认证时需要 root 角色",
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
