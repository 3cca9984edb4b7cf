export { openOutcome } from "../../platform/cli/index.ts";
