import { type Rule, ruleViolation } from "./rule.ts";

const consoleWithGateway: Rule = (resolved) => {
  const { console, enableGrpcGateway } = resolved.settings;
  if (!console || enableGrpcGateway) return [];
  const reason = "--console requires --enable-grpc-gateway: the console uses the JSON API";
  const allowed = "true only with enable-grpc-gateway=true";
  return [ruleViolation(resolved, ["console"], { reason, allowed })];
};

export const consoleRules: readonly Rule[] = [consoleWithGateway];
