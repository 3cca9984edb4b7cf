import type { Clock, Logger } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { Credentials } from "../core/index.ts";
import { BcryptPasswords, JwtTokens } from "../tokens/index.ts";

/** The TTL that applies if the setting is 0, as in upstream etcd. */
const tokenTtlSecondsDefault = 300;

const bcryptCostMin = 4;
const bcryptCostMax = 31;
const bcryptCostDefault = 10;

/** Sets up user authentication. @throws {Error} if the token keys cannot be used */
export async function openCredentials(
  { authToken, authTokenTtlSeconds, bcryptCost, clientCertAuth }: Settings,
  deps: { readonly clock: Clock; readonly logger: Logger },
): Promise<Credentials> {
  const kind = authToken.split(",", 1)[0];
  const fixed = kind === "" ? "none" : "simple";
  return {
    passwords: new BcryptPasswords(usableCost(bcryptCost, deps.logger)),
    tokens: kind === "jwt" ? await JwtTokens.open(authToken, deps) : fixed,
    areCertificatesUsers: clientCertAuth,
    tokenTtlMs: 1_000 * (authTokenTtlSeconds || tokenTtlSecondsDefault),
  };
}

/** An invalid cost falls back to the default, as in upstream etcd. */
function usableCost(given: number, logger: Logger): number {
  if (given >= bcryptCostMin && given <= bcryptCostMax) return given;
  logger.warn("use default bcrypt cost instead of the invalid given cost", {
    "min-cost": bcryptCostMin,
    "max-cost": bcryptCostMax,
    "default-cost": bcryptCostDefault,
    "given-cost": given,
  });
  return bcryptCostDefault;
}
