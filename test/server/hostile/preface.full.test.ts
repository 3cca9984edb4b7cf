import { test } from "node:test";
import { TestServer } from "../../support/server.ts";
import { Attacker } from "./attacker.ts";

test("a client that does not finish its preface is disconnected", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const silent = await Attacker.connect(server.endpoint);
  const halfway = await Attacker.connect(server.endpoint);
  halfway.writeRaw(Buffer.from("PRI * HTTP"));
  await Promise.all([silent.gone(), halfway.gone()]);
});
