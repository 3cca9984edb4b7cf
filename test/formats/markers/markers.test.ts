// Goal: a data directory that release 1.4 has left in any state leads to the same outcome as it did with that release.
import { ownCommand } from "../../support/own-command.ts";
import { runTable } from "./run-table.ts";

runTable(ownCommand("etcd"), "current");
