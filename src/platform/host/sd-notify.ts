// Messages to systemd, sd_notify(3): lines of NAME=value in one datagram to the socket that $NOTIFY_SOCKET names. Node
// has no unix datagrams, so the optional native module sd-notify sends them; without it the service must be Type=exec.
import { createRequire } from "node:module";
import { type Clock, errorMessage, type Logger } from "../base/index.ts";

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
  /** NOTIFY_SOCKET and WATCHDOG_USEC are read from it. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Loads the native module; throws if it is not installed. Only tests pass one. */
  readonly load?: () => NativeNotify;
}

export interface ProcessWatchdog {
  /** While this returns false, no ping is sent. Until it is replaced, a running event loop counts as alive. */
  isAlive: () => boolean;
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
  /** How long systemd waits for a ping, or 0 without a watchdog. */
  readonly #watchdogMs: number;
  #isStopping = false;

  constructor(options: NotifyOptions) {
    this.#clock = options.clock;
    const { NOTIFY_SOCKET: socket, WATCHDOG_USEC: usec } = options.env;
    this.#watchdogMs = Number(usec) / 1_000 || 0;
    if (socket === undefined || socket === "") return;
    try {
      this.#native = (options.load ?? loadNative)();
    } catch (error) {
      options.log.warn("cannot notify systemd: module sd-notify is not installed", {
        error: errorMessage(error).split("\n")[0],
        remedy: "install libsystemd and reinstall, or set Type=exec in the unit",
      });
    }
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
   * Pings the watchdog now, and then at half its interval until the process ends. Does nothing if the unit has no
   * WatchdogSec=. WATCHDOG_PID is ignored: it may be that of a shell around this process, and NotifyAccess= decides
   * whose messages count.
   */
  startWatchdog(): ProcessWatchdog {
    const watchdog = { isAlive: () => true };
    const ping = (): void => {
      if (watchdog.isAlive()) this.#send(["WATCHDOG=1"]);
      this.#clock.after(this.#watchdogMs / 2, ping);
    };
    if (this.#native !== undefined && this.#watchdogMs > 0) ping();
    return watchdog;
  }

  #send(lines: readonly string[]): void {
    this.#native?.sendState(lines.join("\n"));
  }
}
