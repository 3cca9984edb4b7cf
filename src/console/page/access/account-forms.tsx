// Forms for user and role changes that need input.
import { useState } from "preact/hooks";
import type { Role, User } from "../model/permissions.ts";
import type { Accounts } from "../model/users.ts";
import { ActionDialog } from "../ui/action-dialog.tsx";
import { Choice, Field, Select } from "../ui/widgets.tsx";
import {
  type AccountContext,
  createRole,
  createUser,
  enableAuth,
  grantRole,
  missingForAuth,
  setPassword,
} from "./account-actions.ts";
import { GrantPermissionForm } from "./grant-permission-form.tsx";

export type AccountFormKind =
  | { readonly kind: "enableAuth" | "newUser" | "newRole" }
  | { readonly kind: "setPassword" | "grantRole"; readonly user: User }
  | { readonly kind: "grantPermission"; readonly role: Role };

interface AccountFormProps {
  readonly context: AccountContext;
  readonly onClose: () => void;
}

export function AccountForm({ kind: form, ...props }: AccountFormProps & { readonly kind: AccountFormKind }) {
  switch (form.kind) {
    case "enableAuth":
      return <EnableAuthForm {...props} />;
    case "newUser":
      return <NewUserForm {...props} />;
    case "newRole":
      return <NewRoleForm {...props} />;
    case "setPassword":
      return <SetPasswordForm {...props} user={form.user} />;
    case "grantRole":
      return <GrantRoleForm {...props} user={form.user} />;
    case "grantPermission":
      return <GrantPermissionForm {...props} role={form.role} />;
  }
}

/** A new password, typed twice as it cannot be seen. */
function useNewPassword({ t }: AccountContext, hasFocus = false) {
  const [password, setPassword] = useState("");
  const [again, setAgain] = useState("");
  const isWrong = again !== "" && again !== password;
  const common = { type: "password", autoComplete: "new-password" } as const;
  const fields = (
    <>
      <Field label={t.newPassword} value={password} onInput={setPassword} hasFocus={hasFocus} {...common} />
      <Field
        label={t.passwordAgain}
        value={again}
        onInput={setAgain}
        error={isWrong ? t.passwordsDiffer : undefined}
        {...common}
      />
    </>
  );
  return { password, isReady: password !== "" && again === password, fields };
}

function EnableAuthForm({ context, ...dialog }: AccountFormProps) {
  const { t, accounts } = context;
  const { password, isReady, fields } = useNewPassword(context, true);
  const missing = missingForAuth(accounts);
  return (
    <ActionDialog action={enableAuth(password, context)} isReady={missing !== "rootUser" || isReady} {...dialog}>
      {missing === "rootUser" && <p>{t.rootUserFirst}</p>}
      {missing === "rootUser" && fields}
      {missing === "rootRole" && <p>{t.rootRoleFirst}</p>}
    </ActionDialog>
  );
}

function NewUserForm({ context, ...dialog }: AccountFormProps) {
  const { t, accounts } = context;
  const [name, setName] = useState("");
  const [proof, setProof] = useState<"password" | "certificate">("password");
  const { password, isReady, fields } = useNewPassword(context);
  const user = { name, password: proof === "password" ? password : undefined };
  const isTaken = accounts.users.some((user) => user.name === name);
  return (
    <ActionDialog
      action={createUser(user, context)}
      isReady={name !== "" && !isTaken && (proof === "certificate" || isReady)}
      {...dialog}
    >
      <Field
        label={t.userName}
        value={name}
        onInput={setName}
        error={isTaken ? t.nameTaken : undefined}
        hint={proof === "certificate" ? t.commonNameHint : undefined}
        hasFocus
      />
      <p>
        <Choice
          label={t.logsInWith}
          value={proof}
          onChange={setProof}
          options={[
            ["password", t.aPassword],
            ["certificate", t.aCertificate],
          ]}
        />
      </p>
      {proof === "password" && fields}
    </ActionDialog>
  );
}

function SetPasswordForm({ context, user: { name }, ...dialog }: AccountFormProps & { readonly user: User }) {
  const { password, isReady, fields } = useNewPassword(context, true);
  const action = setPassword({ name, password }, context);
  return (
    <ActionDialog action={action} isReady={isReady} {...dialog}>
      {fields}
    </ActionDialog>
  );
}

/** The root role can be granted before it exists. */
export function grantableRoles({ roles }: User, accounts: Accounts): readonly string[] {
  const names = new Set([...accounts.roles.map(({ name }) => name), "root"]);
  return [...names].filter((name) => !roles.includes(name));
}

function GrantRoleForm({ context, user, ...dialog }: AccountFormProps & { readonly user: User }) {
  const { t, accounts } = context;
  const [names] = useState(() => grantableRoles(user, accounts));
  const [role, setRole] = useState(names[0]!);
  return (
    <ActionDialog action={grantRole({ user: user.name, role }, context)} {...dialog}>
      <Select label={t.role} value={role} onChange={setRole} options={names.map((name) => [name, name])} hasFocus />
    </ActionDialog>
  );
}

function NewRoleForm({ context, ...dialog }: AccountFormProps) {
  const { t, accounts } = context;
  const [name, setName] = useState("");
  const isTaken = accounts.roles.some((role) => role.name === name);
  return (
    <ActionDialog action={createRole(name, context)} isReady={name !== "" && !isTaken} {...dialog}>
      <Field label={t.roleName} value={name} onInput={setName} error={isTaken ? t.nameTaken : undefined} hasFocus />
    </ActionDialog>
  );
}
