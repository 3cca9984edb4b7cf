// Connects a client's socket to its account in the memory budget, whichever protocol the socket turns out to use.
import type { Duplex } from "node:stream";
import {
  findDescriptor,
  type MemoryAccount,
  type MemoryBudget,
  type MemoryClient,
  type Reservation,
  unlimitedBudget,
} from "../../platform/base/index.ts";
import { describePeer } from "./peer.ts";

/** The memory of an idle connection, measured as RSS. With TLS, most of it is OpenSSL's state and buffers. */
const idleBytes = { plain: 12 * 1024, encrypted: 64 * 1024 };

const accounts = new WeakMap<Duplex, MemoryAccount>();

class SocketClient implements MemoryClient {
  readonly #socket: Duplex;

  constructor(socket: Duplex) {
    this.#socket = socket;
  }

  get address(): string {
    return describePeer(this.#socket).remoteAddress;
  }

  get descriptor(): number | undefined {
    return findDescriptor(this.#socket);
  }

  drop(): void {
    this.#socket.destroy();
  }
}

/** @returns undefined if the budget has no room for another connection; the socket is then closed */
export function openAccount(socket: Duplex, budget: MemoryBudget): MemoryAccount | undefined {
  const account = budget.open(new SocketClient(socket), "encrypted" in socket ? idleBytes.encrypted : idleBytes.plain);
  if (account === undefined) socket.destroy();
  else if (socket.destroyed) account.close();
  else socket.on("close", closeAccount);
  if (account !== undefined) accounts.set(socket, account);
  return account;
}

/** A socket that no server has opened an account for, such as one of the metrics listener, is not limited. */
export function findAccount(socket: Duplex): MemoryAccount {
  return accounts.get(socket) ?? openAccount(socket, unlimitedBudget())!;
}

/** The reservation of an HTTP/1.1 request or a websocket, which can only be dropped together with its connection. */
export function reserveOnSocket(socket: Duplex): Reservation {
  const account = findAccount(socket);
  return account.reserve(account.connection, "http");
}

function closeAccount(this: Duplex): void {
  accounts.get(this)!.close();
}
