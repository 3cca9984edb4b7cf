// Messages to systemd, sd_notify(3): lines of NAME=value in one datagram to the socket that $NOTIFY_SOCKET names. Node
// has no unix datagrams, so the optional native module sd-notify sends them; without it the service must be Type=exec.
import { createRequire } from "node:module";
import { type Clock, errorMessage, type Logger, type Timer } from "../base/index.ts";

/** The part of the native module used here. It sends from this process, so systemd sees the right pid. */
interface NativeNotify {
  /** Sends the lines as they are. */
  sendState(state: string): void;
}

/** systemd cuts status texts at some length; this stays below it, in characters. */
const statusCharsMax = 1_000;

export interface NotifyOptions {
  readonly clock: Clock;
  readonly log: Pick<Logger, "warn">;
  /** NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID are read from it. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly pid: number;
  /** Loads the native module; throws if it is not installed. Only tests pass one. */
  readonly load?: () => NativeNotify;
}

function loadNative(): NativeNotify {
  const loaded: unknown = createRequire(import.meta.url)("sd-notify");
  return loaded as NativeNotify;
}

/** A status is one line: a line break would start a second message, so control characters become spaces. */
function statusLine(text: string): string {
  const printable = text.replace(/\p{Cc}+/gu, " ").trim();
  return `STATUS=${printable.slice(0, statusCharsMax)}`;
}

/** Talks to the service manager; every method does nothing if there is none. */
export class SystemdNotify {
  readonly #native: NativeNotify | undefined;
  readonly #clock: Clock;
  /** How long systemd waits for a ping, in milliseconds; undefined without a watchdog. */
  readonly watchdogMs: number | undefined;
  #pinging: Timer | undefined;
  #isStopping = false;

  constructor(options: NotifyOptions) {
    this.#clock = options.clock;
    const { NOTIFY_SOCKET: socket, WATCHDOG_USEC: usec, WATCHDOG_PID: pid } = options.env;
    if (socket === undefined || socket === "") return;
    try {
      this.#native = (options.load ?? loadNative)();
    } catch (error) {
      options.log.warn("cannot notify systemd: module sd-notify is not installed", {
        error: errorMessage(error).split("\n")[0],
        remedy: "install libsystemd and reinstall, or set Type=exec in the unit",
      });
      return;
    }
    const isForUs = pid === undefined || pid === "" || Number(pid) === options.pid;
    const watchdogMs = Number(usec) / 1_000;
    if (isForUs && watchdogMs > 0) this.watchdogMs = watchdogMs;
  }

  /** Reports that clients can be served, which makes `systemctl start` return for a Type=notify unit. */
  ready(status: string): void {
    this.#send(["READY=1", statusLine(status)]);
  }

  /** Sets the line shown by `systemctl status`. It is ignored after `stopping`, so that the shutdown stays visible. */
  status(text: string): void {
    if (!this.#isStopping) this.#send([statusLine(text)]);
  }

  /** Sets the status line during a slow start, and makes systemd wait at least `extendMs` from now for the start. */
  progress(text: string, extendMs: number): void {
    if (!this.#isStopping) this.#send([statusLine(text), `EXTEND_TIMEOUT_USEC=${extendMs * 1_000}`]);
  }

  /** Reports that the shutdown has begun. The watchdog stays active, so that systemd kills a shutdown that hangs. */
  stopping(status: string): void {
    this.#isStopping = true;
    this.#send(["STOPPING=1", statusLine(status)]);
  }

  /**
   * Pings the watchdog at half its interval as long as `isAlive` returns true; otherwise systemd kills the process.
   * Does nothing if the unit has no WatchdogSec.
   */
  startWatchdog(isAlive: () => boolean): void {
    if (this.watchdogMs === undefined || this.#pinging !== undefined) return;
    const intervalMs = this.watchdogMs / 2;
    const ping = (): void => {
      if (isAlive()) this.#send(["WATCHDOG=1"]);
      this.#pinging = this.#clock.after(intervalMs, ping);
    };
    ping();
  }

  close(): void {
    this.#pinging?.cancel();
    this.#pinging = undefined;
  }

  #send(lines: readonly string[]): void {
    this.#native?.sendState(lines.join("\n"));
  }
}
