import { ThrowAwayMember } from "./throw-away-member.ts";
import type { TestEtcd, TestEtcdOptions } from "./types.ts";

/**
 * A member started in advance. The first starts when this module is imported, while the test loads its other modules. A
 * test that starts two is likely to start more, so from then on a spare is always started.
 */
let next: Promise<ThrowAwayMember> | undefined = prepared();
let calls = 0;

function prepared(): Promise<ThrowAwayMember> {
  const member = ThrowAwayMember.begin({});
  // The caller that takes this member gets the error.
  member.catch(() => {});
  return member;
}

/**
 * Starts a member for tests, with an empty database. It runs until `stop()` is called or this process exits.
 * @throws {Error} if the member fails to start; the message includes its log
 */
export async function startEtcd(options: TestEtcdOptions = {}): Promise<TestEtcd> {
  const { args = [], rootPassword, tls = false } = options;
  const isUsual = args.length === 0 && !tls;
  const member = isUsual ? await takeNext() : await ThrowAwayMember.start(options);
  if (rootPassword !== undefined) await member.enableAuth(rootPassword);
  return member;
}

async function takeNext(): Promise<ThrowAwayMember> {
  const taken = next;
  calls += 1;
  next = undefined;
  try {
    const member = await taken;
    await member?.ready();
    if (member !== undefined) return member;
  } catch {
    // The spare failed, perhaps because its port was taken. A new member will report any persistent error.
    await (await taken?.catch(() => undefined))?.stop();
  } finally {
    if (calls > 1) next ??= prepared();
  }
  return ThrowAwayMember.start({});
}
