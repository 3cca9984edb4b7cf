import { browsing } from "./chinese/browsing.ts";
import { cluster } from "./chinese/cluster.ts";
import { editing } from "./chinese/editing.ts";
import { shell } from "./chinese/shell.ts";
import { users } from "./chinese/users.ts";
import type { Texts } from "./english.ts";

export const chinese: Texts = { ...shell, ...browsing, ...editing, ...users, ...cluster };
