// Listening sockets in systemd's file descriptor store, sd_pid_notify_with_fds(3). They stay open during a restart, so
// the kernel queues connections until the next process accepts them. systemd closes them when the service stops.
import { createHash } from "node:crypto";
import { closeSync, existsSync, fstatSync, linkSync, renameSync, rmSync } from "node:fs";
import type { Logger } from "../base/index.ts";
import { type Listener, type ListenOptions, openListener, parseListenUrl } from "./listeners.ts";

const namePrefix = "etcd-listener-";
/** SD_LISTEN_FDS_START, SHUT_RDWR and F_DUPFD_CLOEXEC. */
const [firstDescriptor, shutBoth, duplicateCommand] = [3, 2, 1030];

/** The functions of the C library are found through libsystemd, which depends on it. */
function loadLibrary() {
  return process.getBuiltinModule("node:ffi").dlopen("libsystemd.so.0", {
    sd_pid_notify_with_fds: { arguments: ["i32", "i32", "buffer", "buffer", "u32"], return: "i32" },
    shutdown: { arguments: ["i32", "i32"], return: "i32" },
    fcntl: { arguments: ["i32", "i32", "i32"], return: "i32" },
  });
}

type WantedListener = ListenOptions & { readonly url: string };

export class SocketStore {
  readonly #library: ReturnType<typeof loadLibrary> | undefined;
  /** The descriptors of the previous process that are not in use, by name. */
  readonly #inherited = new Map<string, number>();

  /** Removes LISTEN_FDNAMES from `env`, because the descriptors can be taken only once. */
  constructor(env: NodeJS.ProcessEnv, logger: Pick<Logger, "warn">) {
    const names = env.LISTEN_PID === String(process.pid) ? (env.LISTEN_FDNAMES ?? "").split(":") : [];
    delete env.LISTEN_FDNAMES;
    if (!env.NOTIFY_SOCKET || !(Number(env.FDSTORE) > 0)) return;
    try {
      this.#library = loadLibrary();
    } catch (error) {
      logger.warn("cannot use systemd's file descriptor store", { error: String(error) });
      return;
    }
    for (const [index, name] of names.entries()) {
      if (!name.startsWith(namePrefix)) continue;
      // If the process has re-executed itself, the inherited descriptors are closed although they are still listed.
      if (isSocket(firstDescriptor + index)) this.#inherited.set(name, firstDescriptor + index);
      else this.#send(`FDSTOREREMOVE=1\nFDNAME=${name}`);
    }
  }

  get isAvailable(): boolean {
    return this.#library !== undefined;
  }

  /**
   * Takes over or opens these listeners, and releases all others.
   * @throws like `openListener`
   */
  async listen(wanted: readonly WantedListener[]): Promise<Listener[]> {
    const descriptors = wanted.map((one) => this.#take(one));
    // Unused sockets are released first, because an old address may overlap one that is about to be bound.
    this.releaseUnused();
    const listeners: Listener[] = [];
    for (const [index, one] of wanted.entries()) {
      const listener = await openListener(one.url, { ...one, descriptor: descriptors[index] });
      listeners.push(this.isAvailable && descriptors[index] === undefined ? await this.#add(listener, one) : listener);
    }
    return listeners;
  }

  /** Frees the addresses of the previous process. */
  releaseUnused(): void {
    for (const [name, descriptor] of this.#inherited) {
      // systemd closes its copy of the descriptor only later. shutdown(2) stops the socket from listening immediately.
      this.#library!.functions.shutdown(descriptor, shutBoth);
      closeSync(descriptor);
      this.#send(`FDSTOREREMOVE=1\nFDNAME=${name}`);
    }
    this.#inherited.clear();
  }

  #take(wanted: WantedListener): number | undefined {
    const target = parseListenUrl(wanted.url);
    if (target.kind === "unix" && !existsSync(target.path)) return undefined;
    const descriptor = this.#inherited.get(formatName(wanted));
    this.#inherited.delete(formatName(wanted));
    return descriptor;
  }

  async #add(listener: Listener, wanted: WantedListener): Promise<Listener> {
    const { target } = listener;
    if (target.kind === "tcp" && target.port === 0) return listener;
    this.#send(`FDSTORE=1\nFDNAME=${formatName(wanted)}`, listener.descriptor);
    if (target.kind === "tcp") return listener;
    // The socket file must outlive this process. Node removes the file when it closes a socket that it has bound, but
    // not if it was given a descriptor. So the listener is reopened on a duplicate, while a hard link saves the file.
    const descriptor = this.#library!.functions.fcntl(listener.descriptor, duplicateCommand, firstDescriptor);
    const spare = `${target.path}.${namePrefix}link`;
    rmSync(spare, { force: true });
    linkSync(target.path, spare);
    await listener.close();
    renameSync(spare, target.path);
    return openListener(wanted.url, { ...wanted, descriptor });
  }

  #send(state: string, descriptor?: number): void {
    const list = Buffer.from(Int32Array.of(descriptor ?? -1).buffer);
    const count = descriptor === undefined ? 0 : 1;
    this.#library!.functions.sd_pid_notify_with_fds(0, 0, Buffer.from(`${state}\0`), list, count);
  }
}

/**
 * Returns a listener's name in the store. The address is hashed because a name must not contain a colon. The scheme is
 * left out because TLS does not change the socket.
 */
function formatName({ url, reusePort = false }: WantedListener): string {
  const target = parseListenUrl(url);
  const address = target.kind === "unix" ? [target.path] : [target.host, target.port, reusePort];
  return namePrefix + createHash("sha256").update(JSON.stringify(address)).digest("hex").slice(0, 32);
}

function isSocket(descriptor: number): boolean {
  try {
    return fstatSync(descriptor).isSocket();
  } catch {
    return false;
  }
}
