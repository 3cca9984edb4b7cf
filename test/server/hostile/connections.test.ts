import { testConnectionAttacks } from "./connection-attacks.ts";

testConnectionAttacks({ attackMs: 0 });
