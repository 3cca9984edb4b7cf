// The rows that docs/benchmarks.md shows, in its order and under titles for its readers.

export interface PublishedRow {
  /** As in the benchmark's rows. */
  readonly name: string;
  readonly title: string;
  /** The README shows it too. */
  readonly isHeadline?: boolean;
}

export interface Group<Entry = PublishedRow> {
  readonly title: string;
  readonly entries: readonly Entry[];
}

const kubernetes = "everyday: Kubernetes on three members with TLS";
const patroni = "everyday: Patroni on three members with TLS and users";
const million = "1,000,000 keys";

function listSteadyRows(load: string, { title, isHeadline }: Required<Omit<PublishedRow, "name">>): PublishedRow[] {
  const name = `steady: ${load}, on disk`;
  return [
    { name: `${name}: write p99`, title: `${title}: p99 of writes`, isHeadline },
    { name: `${name}: bytes written`, title: `${title}: bytes written`, isHeadline },
    { name: `${name}: CPU time`, title: `${title}: CPU time` },
    { name: `${name}: most RSS`, title: `${title}: peak RSS`, isHeadline },
    { name: `${name}: disk space`, title: `${title}: disk space` },
  ];
}

export const publishedGroups: readonly Group[] = [
  {
    title: "Steady loads, one member",
    entries: [
      ...listSteadyRows("Kubernetes with 50,000 pods", { title: "50,000 pods", isHeadline: true }),
      ...listSteadyRows("200,000 small values with leases and deletes", { title: "Small values", isHeadline: false }),
    ],
  },
  {
    title: "Real programs, three members",
    entries: [
      { name: `${kubernetes}: CPU in operation`, title: "kube-apiserver: CPU time in operation", isHeadline: true },
      { name: `${kubernetes}: CPU of starts`, title: "kube-apiserver: CPU time of 7 member starts" },
      { name: `${kubernetes}: RSS`, title: "kube-apiserver: RSS", isHeadline: true },
      { name: `${patroni}: CPU in operation`, title: "Patroni: CPU time in operation" },
      { name: `${patroni}: CPU of starts`, title: "Patroni: CPU time of 7 member starts" },
      { name: `${patroni}: RSS`, title: "Patroni: RSS" },
      { name: "everyday: CPU of three idle members with TLS and users", title: "Idle: CPU time" },
    ],
  },
  {
    title: "One member",
    entries: [
      { name: "everyday: lists of 500 keys x 8 KB, 4 concurrent", title: "Lists of 500 × 8 KB, 4 clients" },
      { name: "everyday: puts 512 KB, 20 concurrent", title: "Puts of 512 KB, 20 clients" },
      { name: "everyday: puts 64 KB, 50 concurrent", title: "Puts of 64 KB, 50 clients" },
      { name: "everyday: puts 8 KB, 100 concurrent", title: "Puts of 8 KB, 100 clients" },
      { name: "puts 256 B, 100 concurrent, 100,000 keys", title: "Puts of 256 B, 100 clients", isHeadline: true },
      { name: "everyday: puts 256 B on 1,000 TLS connections", title: "Puts of 256 B, 1,000 TLS connections" },
      { name: "linearizable ranges, 1 key, 100 concurrent (h2load)", title: "Linearizable reads, 100 clients" },
      { name: "1 put seen by 1,000 watchers: last delivery", title: "Delivery of an event to 1,000 watchers" },
      {
        name: "TLS: new connections with client certificates, 100 clients, ECDSA P-256, gRPC",
        title: "New TLS connections with client certificates",
      },
    ],
  },
  {
    title: "Three members",
    entries: [
      { name: "cluster: puts 256 B, 96 concurrent, 100,000 keys", title: "Puts of 256 B, 96 clients" },
      { name: "cluster: puts 256 B, 1 client in sequence to the leader", title: "Puts of 256 B, 1 client" },
      {
        name: "cluster: leader killed until a put is acknowledged",
        title: "Failover after the leader's process is killed",
        isHeadline: true,
      },
    ],
  },
  {
    title: "One member with a million keys",
    entries: [
      { name: `${million}, written in txns of 128: server CPU`, title: "Writing 1,000,000 keys: CPU time" },
      { name: `${million}, written in txns of 128: RSS after it`, title: "RSS with 1,000,000 keys" },
      {
        name: `${million}, restart until /health is true`,
        title: "Restart with 1,000,000 keys",
        isHeadline: true,
      },
    ],
  },
  {
    title: "Proxy and command line",
    entries: [
      { name: "proxy: puts 256 B, 100 concurrent", title: "Puts of 256 B through a proxy, 100 clients" },
      { name: "etcdctl get, start to end", title: "Run time of etcdctl get" },
    ],
  },
];
