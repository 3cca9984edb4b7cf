import { type MemoryAccount, MemoryBudget, type Reservation, type TcpSockets } from "../index.ts";
import { ManualClock } from "./manual-clock.ts";

/** Gives all sockets the same state. */
export class FakeTcp implements TcpSockets {
  queuedBytes = 0;
  transferredBytes = 0;
  unsentBytesMax = 0;
  discards = 0;
  readonly readQueuedBytes = (): number => this.queuedBytes;
  readonly readTransferredBytes = (): number => this.transferredBytes;

  limitUnsent(_descriptor: unknown, bytesMax: number): void {
    this.unsentBytesMax = bytesMax;
  }

  discardOnClose(): void {
    this.discards++;
  }
}

/** A budget on virtual time, and a record of what it drops. Dropped calls release their memory at once. */
export function testBudget(bytesMax: number, clock: ManualClock = new ManualClock()) {
  const dropped: string[] = [];
  const tcp = new FakeTcp();
  const budget = new MemoryBudget({ bytesMax, clock, tcp });
  const connect = (address: string, idleBytes = 0): MemoryAccount => {
    const drop = (): void => {
      dropped.push(address);
      for (const reservation of account.listForDropping()) reservation.close();
      account.close();
    };
    const account: MemoryAccount = budget.open({ address, drop }, idleBytes)!;
    return account;
  };
  /** A call that holds these bytes, on a connection of its own unless one is given. */
  const call = (name: string, bytes = 0, account = connect(name)): Reservation => {
    const drop = (): void => {
      dropped.push(name);
      reservation.close();
    };
    const reservation: Reservation = account.reserve({ drop }, "other");
    reservation.charge(bytes);
    return reservation;
  };
  return { budget, clock, tcp, dropped, connect, call };
}
