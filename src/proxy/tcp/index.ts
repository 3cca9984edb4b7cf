export { gateway } from "./command.ts";
