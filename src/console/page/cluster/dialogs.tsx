// The dialogs of the cluster view. They are built from its latest data, so none acts on an old state.
import { useState } from "preact/hooks";
import { ActionDialog } from "../ui/action-dialog.tsx";
import { useApp } from "../ui/app.ts";
import { Button, Dialog, Field, Note } from "../ui/widgets.tsx";
import { type ActionContext, compact, disarm, memberActions, memberName } from "./actions.ts";
import { AddMemberDialog } from "./add-member-dialog.tsx";

export type DialogName =
  | { readonly kind: "add" | "compact" | "disarm" }
  | { readonly kind: keyof typeof memberActions; readonly memberId: string };

interface DialogProps {
  readonly context: ActionContext;
  readonly onClose: () => void;
  /** Opens another dialog, after which this one returns. */
  readonly onOpen: (name: DialogName) => void;
}

export function ClusterDialog({ name, ...props }: DialogProps & { readonly name: DialogName }) {
  if ("memberId" in name) return <MemberDialog {...name} {...props} />;
  const Component = { add: AddMemberDialog, compact: CompactDialog, disarm: DisarmDialog }[name.kind];
  return <Component {...props} />;
}

function MemberDialog({ kind, memberId, context, onClose }: DialogProps & Extract<DialogName, { memberId: string }>) {
  const { t } = useApp();
  const member = context.members.find(({ id }) => id === memberId);
  const current = member && memberActions[kind](member, context);
  const [first] = useState(current);
  // The dialog stays, as it may have an outcome to show.
  const action = current ?? (first && { ...first, disabledReason: t.noLongerPossible });
  if (action !== undefined) return <ActionDialog action={action} onClose={onClose} />;
  return (
    <Dialog title={t.actions} onClose={onClose}>
      <Note kind="warning">{t.noLongerPossible}</Note>
    </Dialog>
  );
}

function CompactDialog({ context, onClose }: DialogProps) {
  const { t, format } = useApp();
  const latest = Math.max(0, ...context.members.map(({ status }) => Number(status?.revision ?? 0)));
  const [revision, setRevision] = useState(String(latest));
  const isValid = /^[1-9]\d*$/.test(revision) && Number(revision) <= latest;
  return (
    <ActionDialog action={compact(revision, context)} onClose={onClose} isReady={isValid}>
      <Field
        label={t.compactRevision}
        value={revision}
        onInput={setRevision}
        error={isValid ? undefined : t.invalidCompactRevision(format.number(latest))}
        isCode
      />
    </ActionDialog>
  );
}

function DisarmDialog({ context, onClose, onOpen }: DialogProps) {
  const { t, format } = useApp();
  // An alarm that is raised while the dialog is open has not been confirmed.
  const [alarms] = useState(context.alarms);
  return (
    <ActionDialog action={disarm({ ...context, alarms })} onClose={onClose}>
      {alarms.some(({ name }) => name === "NOSPACE") && (
        <ol class="steps">
          <li>
            {t.freeSpaceSteps.compact}
            <div>
              <Button onClick={() => onOpen({ kind: "compact" })}>{t.compactDots}</Button>
            </div>
          </li>
          <li>
            {t.freeSpaceSteps.defragment}
            {context.members
              .filter(({ name }) => name !== "")
              .map((member) => (
                <div key={member.id}>
                  <span>
                    {memberName(member)}: {member.status ? format.bytes(member.status.storeBytes) : t.away}
                  </span>
                  {memberActions.defragment(member, context) && (
                    <Button onClick={() => onOpen({ kind: "defragment", memberId: member.id })}>
                      {t.defragmentDots}
                    </Button>
                  )}
                </div>
              ))}
          </li>
          <li>{t.freeSpaceSteps.disarm}</li>
        </ol>
      )}
    </ActionDialog>
  );
}
