// Repeated attacks, with a limit on resident memory.
import { testConnectionAttacks, testFloods } from "./connection-attacks.ts";

const options = {
  attackMs: Number(process.env.ETCD_HOSTILE_ATTACK_MS ?? 250),
  residentGrowthBytesMax: 400 * 1024 * 1024,
};

testConnectionAttacks(options);
testFloods(options);
