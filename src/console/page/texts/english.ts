// All UI strings. Every other language is a table of the same type. A count is passed twice: as a number, for
// pluralization, and formatted for display.
import { browsing } from "./english/browsing.ts";
import { cluster } from "./english/cluster.ts";
import { editing } from "./english/editing.ts";
import { shell } from "./english/shell.ts";
import { users } from "./english/users.ts";

export const english = { ...shell, ...browsing, ...editing, ...users, ...cluster };

export type Texts = typeof english;
