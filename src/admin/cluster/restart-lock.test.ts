import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientError, Status } from "../../client/light/index.ts";
import { etcdErrors } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { system, withSystem } from "../system.ts";
import { type RestartLock, withRestartLock } from "./restart-lock.ts";

type Access = Parameters<typeof withRestartLock>[0]["access"];

/** The leases and roles of a cluster. Each request takes 10 ms. */
class Model {
  readonly clock = new ManualClock();
  readonly roles = new Set(["app"]);
  isFull = false;
  #expiresMs = Number.NEGATIVE_INFINITY;

  get hasLease(): boolean {
    return this.clock.monotonicMs() < this.#expiresMs;
  }

  /** Starts a command that holds the lock until `finish` is called. */
  start(timeoutMs = 300_000) {
    const { promise, resolve } = Promise.withResolvers<void>();
    const command = { isCut: false, lock: undefined as RestartLock | undefined, error: "", finish: resolve };
    const call = async ({ name }: { name: string }, request: { name: string; role: string }) => {
      await this.#sleep(10);
      if (command.isCut) throw new ClientError({ code: Status.unavailable, message: "cut off" });
      return this.#apply(name, request);
    };
    const callAt = (_: string, ...args: Parameters<typeof call>) => call(...args);
    const access = { endpoints: ["m1"], call, callAt, callOnce: callAt } as unknown as Access;
    const time = { monotonicMs: () => this.clock.monotonicMs(), sleep: this.#sleep };
    const hold = (lock: RestartLock): Promise<void> => {
      command.lock = lock;
      return promise.then(() => (command.lock = undefined));
    };
    withSystem({ ...system(), ...time }, () => withRestartLock({ access, timeoutMs }, hold)).catch((error: Error) => {
      command.error = error.message;
    });
    return command;
  }

  readonly #sleep = (delayMs: number, signal?: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      signal?.addEventListener("abort", reject);
      this.clock.after(delayMs, resolve);
    });

  #apply(method: string, { name, role }: { name: string; role: string }): object {
    if (method === "LeaseGrant" && this.isFull) throw new ClientError(etcdErrors.NoSpace);
    if (method === "LeaseGrant" && this.hasLease) throw new ClientError(etcdErrors.LeaseExist);
    if (method === "LeaseGrant" || (method === "LeaseKeepAlive" && this.hasLease)) {
      this.#expiresMs = this.clock.monotonicMs() + 20_000;
    }
    if (method === "LeaseRevoke") this.#expiresMs = Number.NEGATIVE_INFINITY;
    if (method === "RoleAdd") this.roles.add(name);
    if (method === "RoleDelete" && !this.roles.delete(role)) throw new ClientError(etcdErrors.RoleNotFound);
    const ttl = this.hasLease ? 20n : 0n;
    return { ttl, grantedTtl: ttl, roles: [...this.roles] };
  }
}

for (const isFull of [false, true]) {
  const when = isFull ? "during a NOSPACE alarm" : "without an alarm";

  test(`${when}, simultaneous commands hold the lock in turn, for longer than its TTL, and leave nothing`, async () => {
    const model = Object.assign(new Model(), { isFull });
    const commands = [model.start(), model.start(), model.start()];
    for (const _ of commands) {
      await model.clock.advance(60_000);
      const holders = commands.filter(({ lock }) => lock !== undefined);
      assert.equal(holders.length, 1);
      assert.equal(model.hasLease, !isFull);
      holders[0]!.lock!.confirm();
      holders[0]!.finish();
    }
    await model.clock.advance(1_000);
    assert.deepEqual([model.hasLease, [...model.roles]], [false, ["app"]]);
  });

  test(`${when}, a holder that is cut off loses the lock, knows it, and leaves the next holder alone`, async () => {
    const model = Object.assign(new Model(), { isFull });
    const first = model.start();
    await model.clock.advance(1_000);
    first.isCut = true;
    const second = model.start(0);
    await model.clock.advance(18_000);
    first.lock!.confirm();
    assert.equal(second.lock, undefined);
    await model.clock.advance(4_000);
    assert.notEqual(second.lock, undefined);
    first.isCut = false;
    await model.clock.advance(4_000);
    assert.throws(() => first.lock!.confirm(), /the restart lock has expired/);
    first.finish();
    const third = model.start();
    await model.clock.advance(60_000);
    second.lock!.confirm();
    assert.equal(third.lock, undefined);
  });

  test(`a lock taken ${when} excludes others after the alarm has changed`, async () => {
    const model = Object.assign(new Model(), { isFull });
    const first = model.start();
    await model.clock.advance(1_000);
    model.isFull = !isFull;
    const [patient, impatient] = [model.start(), model.start(5_000)];
    await model.clock.advance(60_000);
    assert.equal(impatient.error, "waited 45 s for the restart lock: another command is restarting a member");
    assert.equal(patient.lock, undefined);
    first.finish();
    await model.clock.advance(1_000);
    assert.notEqual(patient.lock, undefined);
  });
}
