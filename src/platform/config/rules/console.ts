import { breach, type Rule } from "./rule.ts";

const consoleWithGateway: Rule = (resolved) => {
  const { console, enableGrpcGateway } = resolved.settings;
  if (!console || enableGrpcGateway) return [];
  const reason = "--console needs --enable-grpc-gateway: the page asks the API as JSON";
  const allowed = "true only with enable-grpc-gateway=true";
  return [breach(resolved, ["console"], { reason, allowed })];
};

export const consoleRules: readonly Rule[] = [consoleWithGateway];
