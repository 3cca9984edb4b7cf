interface IntendedDifference {
  /** A line of upstream's inventory that the appliance's lacks. */
  readonly line: string;
  readonly reason: string;
}

export const intendedDifferences: readonly IntendedDifference[] = [
  {
    line: "error FailedPrecondition etcdserver: re-configuration failed due to not enough started members",
    reason: "Upstream declares this code, but its server sends the error as Unknown, and so does the appliance.",
  },
  {
    line: "error ResourceExhausted etcdserver: too many requests",
    reason: "Upstream declares this code, but its server sends the error as Unknown, and so does the appliance.",
  },
  {
    line: "flag etcdctl snapshot restore --initial-memory-map-size value",
    reason: "The default is etcdutl's, not the 0 of etcdctl 3.5. The flag has no effect, as nothing is mapped.",
  },
  {
    line: "flag etcdutl --timeout value default 10s",
    reason:
      "The default is no limit: earlier releases, and upstream up to 3.6, wait for a data directory that is in use.",
  },
];
