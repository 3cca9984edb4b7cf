// What `etcdctl doctor` says (src/admin/doctor/examine.ts), in Chinese. {1}, {2} and so on stand for names and numbers.
const pairs: readonly (readonly [string, string])[] = [
  ["cluster", "集群"],
  ["backups", "备份"],
  ["unknown reason", "原因未知"],
  ["more than can be measured", "超出可测量的范围"],

  // One server
  ["does not answer: {1}", "没有应答：{1}"],
  [
    "see whether it runs (systemctl status etcd) and whether the address and certificates are right",
    "请检查它是否在运行（systemctl status etcd），以及地址和证书是否正确",
  ],
  ["see the server's log", "请查看服务器日志"],
  ["knows no leader", "不知道领导者是谁"],
  [
    "check the network between the members, and whether more than half of them run",
    "请检查成员之间的网络，以及是否有半数以上的成员在运行",
  ],
  [
    "its metrics cannot be read at the client address: disk, quota and open files are unknown",
    "无法在客户端地址读取其指标：磁盘、配额和已打开文件数未知",
  ],
  ["see --listen-metrics-urls of the server", "请查看服务器的 --listen-metrics-urls"],
  ["everything goes over the network in the clear, passwords too", "所有内容都以明文在网络上传输，包括密码"],
  [
    "give the servers certificates (--cert-file, --key-file) and clients --cacert",
    "请为服务器配置证书（--cert-file、--key-file），并为客户端设置 --cacert",
  ],
  ["its store has {1} of {2}, of which {3} are free inside", "其存储占用 {1}（上限 {2}），其中 {3} 为内部空闲空间"],
  ["etcdctl defrag, one member after the other, gives them back", "逐个成员运行 etcdctl defrag 即可释放"],
  ["its store has {1} of {2}", "其存储占用 {1}（上限 {2}）"],
  [
    "etcdctl compaction <revision> and etcdctl defrag, --auto-compaction-retention, or a larger --quota-backend-bytes; etcdctl du shows where the bytes are",
    "请运行 etcdctl compaction <revision> 和 etcdctl defrag，设置 --auto-compaction-retention，或增大 --quota-backend-bytes；etcdctl du 可显示空间的去向",
  ],
  [
    "syncing the log takes up to {1} (99 of 100); {2} ms are advised",
    "同步日志最多耗时 {1}（百分之九十九的情况下）；建议不超过 {2} ms",
  ],
  ["syncing the log takes up to {1} (99 of 100)", "同步日志最多耗时 {1}（百分之九十九的情况下）"],
  [
    "committing the store takes up to {1} (99 of 100); {2} ms are advised",
    "提交存储最多耗时 {1}（百分之九十九的情况下）；建议不超过 {2} ms",
  ],
  ["committing the store takes up to {1} (99 of 100)", "提交存储最多耗时 {1}（百分之九十九的情况下）"],
  [
    "use a faster disk (SSD), for etcd alone; a slow one costs leaders and every write",
    "请为 etcd 单独使用更快的磁盘（SSD）；慢速磁盘会导致领导者丢失，并拖慢每次写入",
  ],
  ["{1} of {2} files and connections are open", "已打开 {1} 个文件和连接，上限为 {2}"],
  [
    "raise the limit (LimitNOFILE= of the unit), or find who opens so many connections",
    "请提高上限（单元文件中的 LimitNOFILE=），或找出是谁打开了这么多连接",
  ],

  // Certificates and etcdctl's own settings
  ["its certificate is valid until {1}", "其证书有效期至 {1}"],
  ["its certificate ended on {1}", "其证书已于 {1} 过期"],
  ["its certificate ends in {1} days, on {2}", "其证书将在 {1} 天后（{2}）过期"],
  ["the certificate {1} is valid until {2}", "证书 {1} 有效期至 {2}"],
  ["the certificate {1} ended on {2}", "证书 {1} 已于 {2} 过期"],
  ["the certificate {1} ends in {2} days, on {3}", "证书 {1} 将在 {2} 天后（{3}）过期"],
  ["renew it", "请更新证书"],
  [
    "takes any certificate (--insecure-skip-tls-verify): it may talk to anybody",
    "接受任何证书（--insecure-skip-tls-verify）：对方可能是任何人",
  ],
  ["use --cacert", "请使用 --cacert"],

  // Backups
  ["there is no snapshot file at {1}", "{1} 处没有快照文件"],
  ["the newest, {1}, is {2} hours old", "最新的备份 {1} 已有 {2} 小时"],
  [
    "systemctl enable --now etcd-backup.timer, or etcdctl snapshot save FILE, every day and after every change of members",
    "请运行 systemctl enable --now etcd-backup.timer，或每天以及每次成员变更后运行 etcdctl snapshot save FILE",
  ],
  ["their age is unknown: {1}", "备份时间未知：{1}"],
  ["their age is unknown", "备份时间未知"],
  ["run doctor as root, or name another place: {1}", "请以 root 身份运行 doctor，或指定其他位置：{1}"],
  [
    "name the file or the directory: {1}; for one a day: systemctl enable --now etcd-backup.timer",
    "请指定文件或目录：{1}；如需每天备份：systemctl enable --now etcd-backup.timer",
  ],

  // The members together
  ["no quorum answers: {1}", "法定人数没有应答：{1}"],
  [
    "start members until more than half of them run; if they are lost for good, restore a snapshot (etcdutl snapshot restore)",
    "请启动成员，直到半数以上在运行；如果它们已永久丢失，请恢复快照（etcdutl snapshot restore）",
  ],
  ["members name different leaders", "成员所说的领导者不一致"],
  [
    "run doctor again; if this persists, check the network between the members",
    "请再次运行 doctor；如果仍然如此，请检查成员之间的网络",
  ],
  ["a quorum answers, and all that were asked follow one leader", "法定人数有应答，所有被询问的成员都跟随同一个领导者"],
  ["only one member: if it fails, the cluster is unavailable", "只有一个成员：如果它出现故障，集群将不可用"],
  [
    "for a cluster that survives a failure, add two members (etcdctl member add)",
    "如需能承受故障的集群，请再添加两个成员（etcdctl member add）",
  ],
  ["{1} voting members survive the failure of {2}, as {3} would", "{1} 个投票成员可承受 {2} 个故障，与 {3} 个成员相同"],
  ["{1} voting members survive the failure of {2}", "{1} 个投票成员可承受 {2} 个故障"],
  ["add or remove one member", "请添加或移除一个成员"],
  ["{1} voting members: every write waits for {2} of them", "有 {1} 个投票成员：每次写入都要等待其中 {2} 个"],
  ["remove members until there are {1} or fewer", "请移除成员，直到不超过 {1} 个"],
  ["member {1} ({2}) was added and never started", "成员 {1}（{2}）已添加但从未启动"],
  ["start it, or remove it: etcdctl member remove {1}", "请启动它，或将其移除：etcdctl member remove {1}"],
  ["{1} of {2} members were not asked", "{2} 个成员中有 {1} 个未被询问"],
  ["name all endpoints, or use --cluster", "请列出全部端点，或使用 --cluster"],
  ["no alarm is raised", "没有告警"],
  ["member {1} is out of space: the cluster takes no more writes", "成员 {1} 空间不足：集群不再接受写入"],
  [
    "etcdctl compaction <revision>, etcdctl defrag --cluster, or a larger --quota-backend-bytes; then etcdctl alarm disarm",
    "请运行 etcdctl compaction <revision> 和 etcdctl defrag --cluster，或增大 --quota-backend-bytes；然后运行 etcdctl alarm disarm",
  ],
  ["member {1} has data that differ from the others'", "成员 {1} 的数据与其他成员不同"],
  [
    "compare etcdctl endpoint hashkv --cluster; remove the member, delete its data, add it again; then etcdctl alarm disarm",
    "请比较 etcdctl endpoint hashkv --cluster 的结果；移除该成员，删除其数据，再重新添加；然后运行 etcdctl alarm disarm",
  ],
  ["these endpoints are of {1} clusters with different data: {2}", "这些端点属于 {1} 个数据不同的集群：{2}"],
  [
    "stop the cluster that was begun by mistake, often an empty one of a member that lost its data, and add its member to the other one",
    "请停止误建的集群（通常是某个丢失数据的成员所建的空集群），并将其成员加入另一个集群",
  ],
  ["every member that was asked is {1}", "所有被询问的成员版本均为 {1}"],
  ["members are of versions {1}", "成员版本不一致：{1}"],
  ["finish the upgrade, one member after the other", "请逐个成员完成升级"],
  ["clocks could not be compared: not every server reports its time", "无法比较时钟：并非每台服务器都报告时间"],
  ["compare them on the machines: date -u", "请在各台机器上比较：date -u"],
  ["clocks agree, to the second", "时钟一致（精确到秒）"],
  ["the clock of {1} is {2} s ahead of that of this machine", "{1} 的时钟比本机快 {2} 秒"],
  ["the clock of {1} is {2} s behind that of this machine", "{1} 的时钟比本机慢 {2} 秒"],
  [
    "run a time service (chrony, systemd-timesyncd) on every machine: certificates and tokens depend on the time",
    "请在每台机器上运行时间同步服务（chrony、systemd-timesyncd）：证书和令牌依赖于时间",
  ],
];

const patterns = pairs.map(([said, translated]) => {
  const parts = said.split(/\{\d\}/).map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  return { pattern: new RegExp(`^${parts.join("(.*?)")}$`, "s"), translated };
});

/** The first matching pair wins. Unknown text, as from a newer etcdctl, is left untranslated. */
export function findingInChinese(text: string): string {
  for (const { pattern, translated } of patterns) {
    const values = pattern.exec(text);
    if (values === null) continue;
    return translated.replace(/\{(\d)\}/g, (_, n) => findingInChinese(values[Number(n)]!));
  }
  return text;
}
