import { durationMs } from "../values/duration.ts";
import { urlListOrEmpty } from "../values/etcd-url.ts";
import { logOutputList } from "../values/log-outputs.ts";
import { int, millisecondsOrOff } from "../values/numbers.ts";
import { bool, choice, text } from "../values/texts.ts";
import { noEffectSetting, setting } from "./setting.ts";

const loggingSettings = {
  logger: noEffectSetting(
    setting({
      flag: "logger",
      kind: choice(["zap", "capnslog"], { unknown: (given) => `unknown logger option ${JSON.stringify(given)}` }),
      default: "zap",
      group: "logging",
      usedBy: "all",
      help: "Logger to use; log lines are always structured",
    }),
    "log lines are structured",
  ),
  logLevel: setting({
    flag: "log-level",
    kind: choice(["debug", "info", "warn", "error", "dpanic", "panic", "fatal"], {
      anyCase: true,
      unknown: (given) => `unrecognized level: ${JSON.stringify(given)}`,
    }),
    default: "info",
    emptyIsDefault: true,
    group: "logging",
    usedBy: "all",
    help: "Lowest level that is logged",
  }),
  logOutputs: setting({
    flag: "log-outputs",
    kind: logOutputList,
    default: "default",
    emptyIsDefault: true,
    group: "logging",
    usedBy: "all",
    aliases: [{ flag: "log-output" }],
    help: "Where the log goes: default, stdout, stderr, systemd/journal, or paths of files",
  }),
  logFormat: setting({
    flag: "log-format",
    kind: choice(["json", "console"], { unknown: (given) => `unknown log format: ${JSON.stringify(given)}` }),
    default: "json",
    emptyIsDefault: true,
    group: "logging",
    usedBy: "all",
    help: "Whether log lines are JSON or plain text",
  }),
  readableJournal: setting({
    flag: "readable-journal",
    kind: bool,
    default: "false",
    group: "logging",
    usedBy: "all",
    help: "Writes sentences with member names to systemd's journal, and the usual lines to its field ETCD_DETAILS",
  }),
  enableLogRotation: setting({
    flag: "enable-log-rotation",
    kind: bool,
    default: "false",
    group: "logging",
    usedBy: "all",
    help: "Rotates the log file in log-outputs when it reaches its maximum size",
  }),
  logRotationConfigJson: setting({
    flag: "log-rotation-config-json",
    kind: text,
    default: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    group: "logging",
    usedBy: "all",
    help: "When log files are rotated (megabytes, days) and how many are kept",
  }),
  debug: setting({
    flag: "debug",
    kind: bool,
    default: "false",
    group: "logging",
    usedBy: "all",
    help: "Same as log-level debug (etcd 3.4)",
  }),
  logPackageLevels: setting({
    flag: "log-package-levels",
    kind: text,
    default: "",
    group: "logging",
    usedBy: "all",
    help: "Accepted for compatibility, without effect (etcd 3.4)",
  }),
};

const monitoringSettings = {
  listenMetricsUrls: setting({
    flag: "listen-metrics-urls",
    kind: urlListOrEmpty,
    default: "",
    group: "monitoring",
    usedBy: "all",
    help: "Additional URLs to listen on, for metrics and health only",
  }),
  metrics: setting({
    flag: "metrics",
    kind: choice(["basic", "extensive"], { otherwise: "basic" }),
    default: "basic",
    group: "monitoring",
    usedBy: "all",
    help: "Level of detail of metrics; extensive adds request latency histograms",
  }),
  enablePprof: setting({
    flag: "enable-pprof",
    kind: bool,
    default: "false",
    group: "monitoring",
    usedBy: "members",
    help: "Serves profiles under /debug/pprof on the client port",
  }),
};

const tracingSettings = {
  enableDistributedTracing: setting({
    flag: "enable-distributed-tracing",
    kind: bool,
    default: "false",
    group: "tracing",
    usedBy: "members",
    aliases: [{ flag: "experimental-enable-distributed-tracing" }],
    help: "Sends traces of requests to a collector (OTLP over gRPC, without TLS)",
  }),
  distributedTracingAddress: setting({
    flag: "distributed-tracing-address",
    kind: text,
    default: "localhost:4317",
    group: "tracing",
    usedBy: "members",
    aliases: [{ flag: "experimental-distributed-tracing-address" }],
    help: "Address of the collector",
  }),
  distributedTracingServiceName: setting({
    flag: "distributed-tracing-service-name",
    kind: text,
    default: "etcd",
    group: "tracing",
    usedBy: "members",
    aliases: [{ flag: "experimental-distributed-tracing-service-name" }],
    help: "Name of this service in traces, the same for all members",
  }),
  distributedTracingInstanceId: setting({
    flag: "distributed-tracing-instance-id",
    kind: text,
    default: "",
    group: "tracing",
    usedBy: "members",
    aliases: [{ flag: "experimental-distributed-tracing-instance-id" }],
    help: "Identifier of this member in traces",
  }),
  distributedTracingSamplesPerMillion: setting({
    flag: "distributed-tracing-sampling-rate",
    kind: int,
    default: "0",
    group: "tracing",
    usedBy: "members",
    aliases: [{ flag: "experimental-distributed-tracing-sampling-rate" }],
    help: "Requests sampled per million; requests that the client has sampled are always traced",
  }),
};

const corruptionSettings = {
  dataCheckIntervalMs: setting({
    flag: "data-check-interval",
    kind: durationMs,
    default: "5m0s",
    group: "corruption",
    usedBy: "members",
    help: "Interval at which a member verifies its files and compares its keys with the others, longer for a large database; 0 disables both",
  }),
  autoRepair: setting({
    flag: "auto-repair",
    kind: bool,
    default: "true",
    group: "corruption",
    usedBy: "members",
    help: "Lets a member with damaged or diverged data fetch a copy from the other members",
  }),
  initialCorruptCheck: setting({
    flag: "experimental-initial-corrupt-check",
    kind: bool,
    default: "false",
    group: "corruption",
    usedBy: "members",
    feature: "InitialCorruptCheck",
    help: "Compares data with the other members before serving",
  }),
  corruptCheckTimeMs: setting({
    flag: "corrupt-check-time",
    kind: durationMs,
    default: "0s",
    group: "corruption",
    usedBy: "members",
    aliases: [{ flag: "experimental-corrupt-check-time" }],
    help: "Interval between corruption checks against the other members; 0 disables them",
  }),
  compactHashCheckEnabled: setting({
    flag: "experimental-compact-hash-check-enabled",
    kind: bool,
    default: "false",
    group: "corruption",
    usedBy: "members",
    feature: "CompactHashCheck",
    help: "Lets the leader compare the hashes that members compute at compactions",
  }),
  compactHashCheckTimeMs: setting({
    flag: "compact-hash-check-time",
    kind: durationMs,
    default: "1m0s",
    group: "corruption",
    usedBy: "members",
    aliases: [{ flag: "experimental-compact-hash-check-time" }],
    help: "Interval between compaction hash checks",
  }),
};

const unsafeSettings = {
  forceNewCluster: setting({
    flag: "force-new-cluster",
    kind: bool,
    default: "false",
    group: "unsafe",
    usedBy: "members",
    help: "Starts a new single-member cluster from the data of a lost cluster",
  }),
  importUpstreamData: setting({
    flag: "import-upstream-data",
    kind: bool,
    default: "false",
    group: "member",
    usedBy: "members",
    help: "Imports upstream etcd's data in data-dir, and keeps the original next to it",
  }),
  unsafeNoFsync: setting({
    flag: "unsafe-no-fsync",
    kind: bool,
    default: "false",
    group: "unsafe",
    usedBy: "members",
    help: "Disables fsync; a machine crash loses acknowledged writes",
  }),
};

const proxySettings = {
  proxy: setting({
    flag: "proxy",
    kind: choice(["off", "readonly", "on"]),
    default: "off",
    emptyIsDefault: true,
    group: "proxy",
    usedBy: "all",
    help: "Runs as a reverse proxy to the cluster instead of a member; readonly rejects writes",
  }),
  proxyEndpoints: setting({
    flag: "proxy-endpoints",
    kind: urlListOrEmpty,
    default: "",
    group: "proxy",
    usedBy: "proxies",
    help: "Client URLs of one or more members, from which the proxy discovers the others; an alternative to the peer URLs in initial-cluster",
  }),
  proxyFailureWaitMs: setting({
    flag: "proxy-failure-wait",
    kind: millisecondsOrOff,
    default: "5000",
    group: "proxy",
    usedBy: "proxies",
    help: "Milliseconds for which a failed member is not retried, as long as another member is available",
  }),
  proxyRefreshIntervalMs: setting({
    flag: "proxy-refresh-interval",
    kind: millisecondsOrOff,
    default: "30000",
    group: "proxy",
    usedBy: "proxies",
    help: "Milliseconds between member list refreshes; the list is also refreshed when a member fails",
  }),
  proxyDialTimeoutMs: setting({
    flag: "proxy-dial-timeout",
    kind: millisecondsOrOff,
    default: "1000",
    group: "proxy",
    usedBy: "proxies",
    help: "Timeout in milliseconds for connecting to a member; 0 for no timeout",
  }),
  proxyWriteTimeoutMs: setting({
    flag: "proxy-write-timeout",
    kind: millisecondsOrOff,
    default: "5000",
    group: "proxy",
    usedBy: "proxies",
    help: "Timeout in milliseconds for a stalled write to a member; 0 for no timeout",
  }),
  proxyReadTimeoutMs: setting({
    flag: "proxy-read-timeout",
    kind: millisecondsOrOff,
    default: "0",
    group: "proxy",
    usedBy: "proxies",
    help: "Timeout in milliseconds for a stalled read from a member during a request; 0 means 5 s for gRPC, else none",
  }),
};

/** Settings for logging, monitoring, tracing, corruption checks, proxy mode and unsafe operations. */
export const operationsSettings = {
  ...loggingSettings,
  ...monitoringSettings,
  ...tracingSettings,
  ...corruptionSettings,
  ...proxySettings,
  ...unsafeSettings,
};
