import { durationMs } from "../values/duration.ts";
import { urlListOrEmpty } from "../values/etcd-url.ts";
import { int, millisecondsOrOff } from "../values/numbers.ts";
import { bool, choice, text, textList } from "../values/texts.ts";
import { idle, setting } from "./setting.ts";

const loggingSettings = {
  logger: idle(
    setting({
      flag: "logger",
      kind: choice(["zap", "capnslog"], { unknown: (given) => `unknown logger option ${JSON.stringify(given)}` }),
      default: "zap",
      group: "logging",
      help: "Format of the log, whose lines are always structured",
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
    help: "Lowest level that is logged",
  }),
  logOutputs: setting({
    flag: "log-outputs",
    kind: textList,
    default: "default",
    emptyIsDefault: true,
    group: "logging",
    aliases: [{ flag: "log-output" }],
    help: "Where the log goes: default, stdout, stderr, systemd/journal, or paths of files",
  }),
  logFormat: setting({
    flag: "log-format",
    kind: choice(["json", "console"], { unknown: (given) => `unknown log format: ${JSON.stringify(given)}` }),
    default: "json",
    emptyIsDefault: true,
    group: "logging",
    help: "Whether log lines are JSON or plain text",
  }),
  enableLogRotation: setting({
    flag: "enable-log-rotation",
    kind: bool,
    default: "false",
    group: "logging",
    help: "Starts a new log file when the one in log-outputs has grown",
  }),
  logRotationConfigJson: setting({
    flag: "log-rotation-config-json",
    kind: text,
    default: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    group: "logging",
    help: "When log files are rotated (megabytes, days) and how many are kept",
  }),
  debug: setting({
    flag: "debug",
    kind: bool,
    default: "false",
    group: "logging",
    help: "Same as log-level debug (etcd 3.4)",
  }),
  logPackageLevels: setting({
    flag: "log-package-levels",
    kind: text,
    default: "",
    group: "logging",
    help: "Accepted for compatibility, without effect (etcd 3.4)",
  }),
};

const monitoringSettings = {
  listenMetricsUrls: setting({
    flag: "listen-metrics-urls",
    kind: urlListOrEmpty,
    default: "",
    group: "monitoring",
    help: "More URLs to listen on, for metrics and health only",
  }),
  metrics: setting({
    flag: "metrics",
    kind: choice(["basic", "extensive"], { otherwise: "basic" }),
    default: "basic",
    group: "monitoring",
    help: "How much is measured; extensive adds histograms of request times",
  }),
  enablePprof: setting({
    flag: "enable-pprof",
    kind: bool,
    default: "false",
    group: "monitoring",
    help: "Serves profiles below /debug/pprof on the client port",
  }),
};

const tracingSettings = {
  enableDistributedTracing: setting({
    flag: "enable-distributed-tracing",
    kind: bool,
    default: "false",
    group: "tracing",
    aliases: [{ flag: "experimental-enable-distributed-tracing" }],
    help: "Sends traces of requests to a collector (OTLP over gRPC, without TLS)",
  }),
  distributedTracingAddress: setting({
    flag: "distributed-tracing-address",
    kind: text,
    default: "localhost:4317",
    group: "tracing",
    aliases: [{ flag: "experimental-distributed-tracing-address" }],
    help: "Address of the collector",
  }),
  distributedTracingServiceName: setting({
    flag: "distributed-tracing-service-name",
    kind: text,
    default: "etcd",
    group: "tracing",
    aliases: [{ flag: "experimental-distributed-tracing-service-name" }],
    help: "Name of this service in traces, the same for all members",
  }),
  distributedTracingInstanceId: setting({
    flag: "distributed-tracing-instance-id",
    kind: text,
    default: "",
    group: "tracing",
    aliases: [{ flag: "experimental-distributed-tracing-instance-id" }],
    help: "Identifier of this member in traces",
  }),
  distributedTracingSamplesPerMillion: setting({
    flag: "distributed-tracing-sampling-rate",
    kind: int,
    default: "0",
    group: "tracing",
    aliases: [{ flag: "experimental-distributed-tracing-sampling-rate" }],
    help: "Number of requests traced out of a million; requests of clients that record a trace always are",
  }),
};

const corruptionSettings = {
  initialCorruptCheck: setting({
    flag: "experimental-initial-corrupt-check",
    kind: bool,
    default: "false",
    group: "corruption",
    feature: "InitialCorruptCheck",
    help: "Compares data with the other members before serving",
  }),
  corruptCheckTimeMs: setting({
    flag: "corrupt-check-time",
    kind: durationMs,
    default: "0s",
    group: "corruption",
    aliases: [{ flag: "experimental-corrupt-check-time" }],
    help: "Time between two comparisons of data with the other members; 0 for none",
  }),
  compactHashCheckEnabled: setting({
    flag: "experimental-compact-hash-check-enabled",
    kind: bool,
    default: "false",
    group: "corruption",
    feature: "CompactHashCheck",
    help: "Lets the leader compare the hashes that members compute at compactions",
  }),
  compactHashCheckTimeMs: setting({
    flag: "compact-hash-check-time",
    kind: durationMs,
    default: "1m0s",
    group: "corruption",
    aliases: [{ flag: "experimental-compact-hash-check-time" }],
    help: "Time between two such comparisons",
  }),
};

const unsafeSettings = {
  forceNewCluster: setting({
    flag: "force-new-cluster",
    kind: bool,
    default: "false",
    group: "unsafe",
    help: "Starts a cluster of this one member from the data of a lost cluster",
  }),
  importOfficialData: setting({
    flag: "import-official-data",
    kind: bool,
    default: "false",
    group: "member",
    help: "Takes over upstream etcd's data in data-dir, and keeps the original beside it",
  }),
  unsafeNoFsync: setting({
    flag: "unsafe-no-fsync",
    kind: bool,
    default: "false",
    group: "unsafe",
    help: "Does not wait for the disk; a crash of the machine loses acknowledged writes",
  }),
};

const proxySettings = {
  proxy: setting({
    flag: "proxy",
    kind: choice(["off", "readonly", "on"]),
    default: "off",
    emptyIsDefault: true,
    group: "proxy",
    help: "Runs as a reverse proxy to the cluster instead of a member; readonly refuses writes",
  }),
  proxyEndpoints: setting({
    flag: "proxy-endpoints",
    kind: urlListOrEmpty,
    default: "",
    group: "proxy",
    help: "Client URLs of one or more members, from which the proxy learns the others; instead of initial-cluster, which has their peer URLs",
  }),
  proxyFailureWaitMs: setting({
    flag: "proxy-failure-wait",
    kind: millisecondsOrOff,
    default: "5000",
    group: "proxy",
    help: "Milliseconds for which a failed member is not tried again, as long as another one can serve",
  }),
  proxyRefreshIntervalMs: setting({
    flag: "proxy-refresh-interval",
    kind: millisecondsOrOff,
    default: "30000",
    group: "proxy",
    help: "Milliseconds between two updates of the list of members; it is updated at once when a member fails",
  }),
  proxyDialTimeoutMs: setting({
    flag: "proxy-dial-timeout",
    kind: millisecondsOrOff,
    default: "1000",
    group: "proxy",
    help: "Milliseconds to wait for a connection to a member; 0 for ever",
  }),
  proxyWriteTimeoutMs: setting({
    flag: "proxy-write-timeout",
    kind: millisecondsOrOff,
    default: "5000",
    group: "proxy",
    help: "Milliseconds for which a member may accept no data; 0 for ever",
  }),
  proxyReadTimeoutMs: setting({
    flag: "proxy-read-timeout",
    kind: millisecondsOrOff,
    default: "0",
    group: "proxy",
    help: "Milliseconds for which a member may send nothing while a request runs; 0 for ever",
  }),
};

/** Watching and repairing a running member, and what only old clusters need. */
export const operationsSettings = {
  ...loggingSettings,
  ...monitoringSettings,
  ...tracingSettings,
  ...corruptionSettings,
  ...proxySettings,
  ...unsafeSettings,
};
