import type { Command } from "../../../platform/cli/index.ts";
import { stepFlags } from "./operations.ts";

export const auth: Command = {
  name: "auth",
  operands: "<enable or disable>",
  short: "Enable or disable authentication",
  commands: [
    { name: "enable", short: "Enables authentication", load: async () => (await import("../auth.ts")).enableAuth },
    { name: "disable", short: "Disables authentication", load: async () => (await import("../auth.ts")).disableAuth },
    {
      name: "status",
      short: "Returns authentication status",
      load: async () => (await import("../auth.ts")).authStatus,
    },
    {
      name: "apply",
      isOwn: true,
      operands: "<filename> [options]",
      short: "Sets users and roles from a file, and enables authentication",
      long: `The file is YAML or JSON; - reads standard input. Listed roles get exactly their permissions, and listed users
exactly their roles. Others are not changed. The manual's how-to/users.md has the format.
`,
      flags: stepFlags,
      load: async () => (await import("../auth-apply.ts")).applyAuth,
    },
  ],
};

export const user: Command = {
  name: "user",
  operands: "<subcommand>",
  short: "User related commands",
  commands: [
    {
      name: "add",
      operands: "<user name or user:password> [options]",
      short: "Adds a new user",
      flags: [
        {
          name: "interactive",
          kind: "bool",
          initial: "true",
          help: "Read password from stdin instead of interactive terminal",
        },
        { name: "new-user-password", kind: "string", help: "Supply password from the command line flag" },
        { name: "no-password", kind: "bool", help: "Create a user without password (CN based auth only)" },
      ],
      load: async () => (await import("../user.ts")).addUser,
    },
    {
      name: "delete",
      operands: "<user name>",
      short: "Deletes a user",
      load: async () => (await import("../user.ts")).deleteUser,
    },
    {
      name: "get",
      operands: "<user name> [options]",
      short: "Gets detailed information of a user",
      flags: [{ name: "detail", kind: "bool", help: "Show permissions of roles granted to the user" }],
      load: async () => (await import("../user.ts")).getUser,
    },
    { name: "list", short: "Lists all users", load: async () => (await import("../user.ts")).listUsers },
    {
      name: "passwd",
      operands: "<user name> [options]",
      short: "Changes password of user",
      flags: [
        {
          name: "interactive",
          kind: "bool",
          initial: "true",
          help: "If true, read password from stdin instead of interactive terminal",
        },
      ],
      load: async () => (await import("../user.ts")).changePassword,
    },
    {
      name: "grant-role",
      operands: "<user name> <role name>",
      short: "Grants a role to a user",
      load: async () => (await import("../user.ts")).grantRole,
    },
    {
      name: "revoke-role",
      operands: "<user name> <role name>",
      short: "Revokes a role from a user",
      load: async () => (await import("../user.ts")).revokeRole,
    },
  ],
};

export const role: Command = {
  name: "role",
  operands: "<subcommand>",
  short: "Role related commands",
  commands: [
    {
      name: "add",
      operands: "<role name>",
      short: "Adds a new role",
      load: async () => (await import("../role.ts")).addRole,
    },
    {
      name: "delete",
      operands: "<role name>",
      short: "Deletes a role",
      load: async () => (await import("../role.ts")).deleteRole,
    },
    {
      name: "get",
      operands: "<role name>",
      short: "Gets detailed information of a role",
      load: async () => (await import("../role.ts")).getRole,
    },
    { name: "list", short: "Lists all roles", load: async () => (await import("../role.ts")).listRoles },
    {
      name: "grant-permission",
      operands: "[options] <role name> <permission type> <key> [endkey]",
      short: "Grants a key to a role",
      flags: [
        { name: "prefix", kind: "bool", help: "grant a prefix permission" },
        {
          name: "from-key",
          kind: "bool",
          help: "grant a permission of keys that are greater than or equal to the given key using byte compare",
        },
      ],
      load: async () => (await import("../role.ts")).grantPermission,
    },
    {
      name: "revoke-permission",
      operands: "<role name> <key> [endkey]",
      short: "Revokes a key from a role",
      flags: [
        { name: "prefix", kind: "bool", help: "revoke a prefix permission" },
        {
          name: "from-key",
          kind: "bool",
          help: "revoke a permission of keys that are greater than or equal to the given key using byte compare",
        },
      ],
      load: async () => (await import("../role.ts")).revokePermission,
    },
  ],
};
