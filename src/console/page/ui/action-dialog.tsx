// Confirms a cluster or user change. Shows its effect and the equivalent command.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Gateway } from "../model/gateway.ts";
import { useApp } from "./app.ts";
import { Button, Command, Dialog, Failure, Note } from "./widgets.tsx";

export interface Action {
  readonly title: string;
  readonly explanation: string;
  /** What the user may regret, or why the server may reject it. */
  readonly warning?: string | undefined;
  readonly label: string;
  /** Undefined if etcdctl cannot do it. */
  readonly command: string | undefined;
  readonly isDangerous: boolean;
  /** Why the server would currently reject it. */
  readonly disabledReason?: string | undefined;
  readonly run: (gateway: Gateway) => Promise<unknown>;
}

interface ActionDialogProps {
  readonly action: Action;
  readonly onClose: () => void;
  /** @default onClose */
  readonly onDone?: () => void;
  /** False while a field is empty or invalid. */
  readonly isReady?: boolean;
  /** Fields on which the action depends. */
  readonly children?: ComponentChildren;
}

export function ActionDialog({ action, onClose, ...rest }: ActionDialogProps) {
  const { isReady = true, onDone = onClose, children } = rest;
  const { gateway, t, notify } = useApp();
  const [error, setError] = useState<unknown>();
  const [isRunning, setRunning] = useState(false);
  const { title, explanation, warning, label, command, isDangerous, disabledReason } = action;
  const isDisabled = !isReady || isRunning || disabledReason !== undefined;
  const run = async () => {
    setRunning(true);
    setError(undefined);
    try {
      await action.run(gateway);
      notify({ text: t.done(title) });
      onDone();
    } catch (error) {
      setError(error);
    } finally {
      setRunning(false);
    }
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isDisabled) run();
        }}
      >
        {children}
        <p>{explanation}</p>
        {warning !== undefined && <Note kind="warning">{warning}</Note>}
        {disabledReason !== undefined && !isRunning && <Note kind="warning">{disabledReason}</Note>}
        {command === undefined ? <p class="faint">{t.noCommand}</p> : <Command>{command}</Command>}
        <Failure error={error} />
        <footer>
          <Button type="submit" kind={isDangerous ? "danger" : "main"} disabled={isDisabled}>
            {label}
          </Button>
          <Button onClick={onClose}>{t.cancel}</Button>
        </footer>
      </form>
    </Dialog>
  );
}
