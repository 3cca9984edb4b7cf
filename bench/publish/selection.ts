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
const pods = "steady: Kubernetes with 50,000 pods, on disk";
const smallValues = "steady: 200,000 small values with leases and deletes, on disk";

export const publishedGroups: readonly Group[] = [
  {
    title: "Steady loads, one member",
    entries: [
      { name: `${pods}: write p99`, title: "50,000 pods: p99 of writes", isHeadline: true },
      { name: `${pods}: bytes written`, title: "50,000 pods: bytes written", isHeadline: true },
      { name: `${pods}: most RSS`, title: "50,000 pods: peak RSS", isHeadline: true },
      { name: `${pods}: CPU time`, title: "50,000 pods: CPU time" },
      { name: `${smallValues}: write p99`, title: "Small values: p99 of writes" },
      { name: `${smallValues}: bytes written`, title: "Small values: bytes written" },
      { name: `${smallValues}: most RSS`, title: "Small values: peak RSS" },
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
      { name: "everyday: puts 8 KB, 100 concurrent", title: "Puts of 8 KB, 100 clients" },
      { name: "puts 256 B, 100 concurrent, 100,000 keys", title: "Puts of 256 B, 100 clients", isHeadline: true },
      { name: "linearizable ranges, 1 key, 100 concurrent (h2load)", title: "Linearizable reads, 100 clients" },
      {
        name: "TLS: new connections with client certificates, 100 clients, ECDSA P-256, gRPC",
        title: "New TLS connections with client certificates",
      },
      { name: "1,000,000 keys, restart until /health is true", title: "Restart with 1,000,000 keys", isHeadline: true },
    ],
  },
  {
    title: "Three members",
    entries: [
      { name: "cluster: puts 256 B, 96 concurrent, 100,000 keys", title: "Puts of 256 B, 96 clients" },
      {
        name: "cluster: leader killed until a put is acknowledged",
        title: "Failover after the leader's process is killed",
        isHeadline: true,
      },
    ],
  },
  {
    title: "Distant members and a busy host",
    entries: [
      { name: "distant: p99 of puts", title: "50 ms between members: p99 of puts" },
      { name: "distant: p99 of linearizable reads", title: "50 ms between members: p99 of reads" },
      { name: "busy host: p99 of puts", title: "Busy host: p99 of puts" },
      { name: "busy host: p99 of linearizable reads", title: "Busy host: p99 of reads" },
    ],
  },
  {
    title: "A fleet of ten proxies",
    entries: [
      { name: "fleet: members' CPU time, steady", title: "Fleet: CPU time of the members" },
      { name: "fleet: gRPC bytes that members send", title: "Fleet: bytes that the members send" },
      { name: "fleet: p99 from a put to its event", title: "Fleet: p99 from a put to its event" },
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
