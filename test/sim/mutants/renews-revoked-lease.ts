import type { Mutant } from "./mutant.ts";

export const renewsRevokedLease: Mutant = {
  name: "a renewal's response is decided before the leader has applied its log",
  file: "src/server/core/leases/member-leases.ts",
  find: `if (lessor.renew(id).kind === "not-primary" || !(await this.#isConfirmed(lessor, id))) return undefined;
      // Only the second one decides the response. By now this member has applied every grant and revocation of the
      // lease that was acknowledged, by any member, before the request arrived.
      const renewal = lessor.renew(id);`,
  replace: `if (!lessor.has(id)) await this.#catchUp();
      const renewal = lessor.renew(id);
      if (renewal.kind === "not-primary" || !(await this.#isConfirmed(lessor, id))) return undefined;`,
  seeds: 40,
};
