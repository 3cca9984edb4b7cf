// Registers an instance of a service for as long as it runs, or follows the instances of a service.
import { announce } from "../shared/announce.ts";
import { follow } from "../shared/follow.ts";
import { start } from "../shared/program.ts";

const program = start("registry SERVICE ADDRESS|watch");
const [service, address] = program.args;
const prefix = `/services/${service}/`;
if (address === "watch") {
  for await (const { values } of follow(program, prefix)) {
    console.log(`${service}: ${[...values.values()].sort().join(" ") || "no instance"}`);
  }
  console.log("stopped");
} else {
  // Register once the service is ready, and deregister before it stops serving.
  await announce(program, `${prefix}${address}`, address!);
}
await program.client.close();
