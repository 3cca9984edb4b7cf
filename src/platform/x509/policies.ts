// Certificate policies (RFC 5280, 6.1). Any policy is acceptable, so they matter only if a certificate requires an
// explicit one, and only the deepest level of the policy tree is needed.
import { type Certificate, isSelfIssued } from "./certificate.ts";

/** The encoding of the object identifier 2.5.29.32.0. */
const anyPolicy = "551d2000";

/** One level of the policy tree. It maps each valid policy to the policies that satisfy it in the next certificate. */
type PolicyLevel = Map<string, readonly string[]>;

/** @param chain - From the leaf to the trusted certificate, whose policies do not count. */
export function hasValidPolicies(chain: readonly Certificate[]): boolean {
  if (chain.length === 1) return true;
  const leaf = chain[0]!;
  let level: PolicyLevel = new Map([[anyPolicy, [anyPolicy]]]);
  // These count how many more certificates may follow before, respectively, an explicit policy is required, policy
  // mapping is inhibited, and anyPolicy is ignored.
  let [explicit, mapping, any] = [chain.length, chain.length, chain.length];
  let hasPolicies = true;
  for (const ca of chain.slice(1, -1).reverse()) {
    const { policies = [], policyMappings = [] } = ca;
    hasPolicies &&= policies.length > 0;
    if (hasPolicies && mapping > 0 && policyMappings.flat().includes(anyPolicy)) return false;
    level = descend(level, any > 0 || isSelfIssued(ca) ? policies : withoutAny(policies));
    for (const policy of new Set(policyMappings.map(([issuerPolicy]) => issuerPolicy))) {
      const mapped = policyMappings.filter(([from]) => from === policy).map(([, to]) => to);
      if (mapping === 0) level.delete(policy);
      else if (level.has(policy) || level.has(anyPolicy)) level.set(policy, mapped);
    }
    const countDown = (left: number, limit = -1) =>
      Math.min(isSelfIssued(ca) ? left : Math.max(0, left - 1), limit < 0 ? left : limit);
    explicit = countDown(explicit, ca.requireExplicitPolicy);
    mapping = countDown(mapping, ca.inhibitPolicyMapping);
    any = countDown(any, ca.inhibitAnyPolicy);
  }
  const { policies = [] } = leaf;
  const isRequired = explicit <= 1 || leaf.requireExplicitPolicy === 0;
  return !isRequired || descend(level, any > 0 ? policies : withoutAny(policies)).size > 0;
}

function withoutAny(policies: readonly string[]): string[] {
  return policies.filter((policy) => policy !== anyPolicy);
}

function descend(level: PolicyLevel, policies: readonly string[]): PolicyLevel {
  const expected = new Set([...level.values()].flat());
  const valid = withoutAny(policies).filter((policy) => expected.has(policy) || level.has(anyPolicy));
  if (policies.includes(anyPolicy)) valid.push(...expected);
  return new Map(valid.map((policy) => [policy, [policy]]));
}
