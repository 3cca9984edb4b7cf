// Small components shared by all views.
import type { ComponentChildren } from "preact";
import { useEffect, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { code, isConnectionFailure, LoginRequiredError, RejectedError, UnreachableError } from "../model/gateway.ts";
import { type App, useApp } from "./app.ts";

interface ButtonProps {
  readonly children: ComponentChildren;
  readonly onClick?: () => void;
  readonly kind?: "plain" | "main" | "danger" | "quiet";
  readonly type?: "button" | "submit";
  readonly disabled?: boolean;
  readonly label?: string;
  readonly isPressed?: boolean;
}

export function Button({ children, onClick, kind = "plain", type = "button", ...rest }: ButtonProps) {
  const { disabled, label, isPressed } = rest;
  return (
    <button
      type={type}
      class={`button ${kind}`}
      onClick={onClick}
      disabled={disabled}
      aria-label={label}
      title={label}
      aria-pressed={isPressed}
    >
      {children}
    </button>
  );
}

/** @param options.isRead the request has changed nothing, so its outcome does not matter */
export function describeError({ t }: App, error: unknown, { isRead = false } = {}): string {
  if (isRead && isConnectionFailure(error)) return t.errorNoResponse;
  if (error instanceof LoginRequiredError) return t.errorLoginRequired;
  if (error instanceof UnreachableError) return t.errorUnreachable;
  if (!(error instanceof RejectedError)) return String((error as Error)?.message ?? error);
  if (error.isVisitorUnknown) return t.errorVisitor;
  if (error.code === code.denied) return t.errorDenied;
  return t.errorRejected(error.message);
}

interface FailureProps {
  readonly error: unknown;
  readonly onRetry?: () => void;
  /** See `describeError`. */
  readonly isRead?: boolean;
}

export function Failure({ error, onRetry, isRead = false }: FailureProps) {
  const app = useApp();
  if (error === undefined) return null;
  return (
    <div class="note bad" role="alert">
      <span>{describeError(app, error, { isRead })}</span>
      {onRetry !== undefined && !(error instanceof LoginRequiredError) && (
        <Button onClick={onRetry}>{app.t.tryAgain}</Button>
      )}
    </div>
  );
}

interface NoteProps {
  readonly kind?: "plain" | "good" | "warning" | "bad";
  readonly children: ComponentChildren;
}

export function Note({ kind = "plain", children }: NoteProps) {
  return <div class={`note ${kind}`}>{children}</div>;
}

/** @param onClose also called for the escape key */
interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
  readonly isWide?: boolean;
}

export function Dialog({ title, onClose, children, isWide = false }: DialogProps) {
  const { t } = useApp();
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  // Runs before the fields' effects, one of which may take the focus.
  useLayoutEffect(() => {
    const before = document.activeElement;
    element.current?.showModal();
    return () => {
      if (before instanceof HTMLElement) before.focus();
    };
  }, []);
  return (
    <dialog
      ref={element}
      class={isWide ? "wide" : ""}
      aria-labelledby={titleId}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
    >
      <header>
        <h2 id={titleId}>{title}</h2>
        <Button kind="quiet" label={t.close} onClick={onClose}>
          ✕
        </Button>
      </header>
      <div class="dialog-body">{children}</div>
    </dialog>
  );
}

interface FieldProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly hint?: string | undefined;
  readonly error?: string | undefined;
  readonly type?: "text" | "password" | "search";
  readonly placeholder?: string;
  readonly autoComplete?: string;
  readonly isCode?: boolean;
  readonly hasFocus?: boolean;
}

export function Field({ label, value, onInput, hint, error, ...rest }: FieldProps) {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const { type = "text", placeholder, autoComplete = "off", isCode, hasFocus } = rest;
  useEffect(() => {
    if (hasFocus) input.current?.focus();
  }, []);
  const note = error ?? hint;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        ref={input}
        id={id}
        // Preact's types require a single literal here.
        type={type as "text"}
        class={isCode ? "code" : ""}
        value={value}
        placeholder={placeholder}
        autocomplete={autoComplete}
        spellcheck={false}
        onInput={(event) => onInput(event.currentTarget.value)}
        aria-invalid={error !== undefined}
        aria-describedby={note === undefined ? undefined : `${id}-note`}
      />
      {note !== undefined && (
        <small id={`${id}-note`} class={error === undefined ? "" : "bad-text"}>
          {note}
        </small>
      )}
    </div>
  );
}

interface SelectProps<Value extends string> {
  readonly label: string;
  readonly options: readonly (readonly [Value, string])[];
  readonly value: Value;
  readonly onChange: (value: Value) => void;
  readonly hasFocus?: boolean;
}

/** A drop-down list with a label. */
export function Select<Value extends string>(props: SelectProps<Value>) {
  const { label, options, value, onChange, hasFocus } = props;
  const id = useId();
  const select = useRef<HTMLSelectElement>(null);
  useEffect(() => {
    if (hasFocus) select.current?.focus();
  }, []);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select ref={select} id={id} value={value} onChange={(event) => onChange(event.currentTarget.value as Value)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </div>
  );
}

interface ChoiceProps<Value extends string> {
  readonly label: string;
  readonly options: readonly (readonly [Value, string])[];
  readonly value: Value;
  readonly onChange: (value: Value) => void;
  readonly isLabelHidden?: boolean;
}

/** A row of mutually exclusive options. */
export function Choice<Value extends string>(props: ChoiceProps<Value>) {
  const { label, options, value, onChange, isLabelHidden = false } = props;
  const name = useId();
  return (
    <fieldset class="choice">
      <legend class={isLabelHidden ? "unseen" : ""}>{label}</legend>
      {options.map(([option, text]) => (
        <label key={option} class={option === value ? "chosen" : ""}>
          <input type="radio" name={name} checked={option === value} onChange={() => onChange(option)} />
          {text}
        </label>
      ))}
    </fieldset>
  );
}

interface CheckProps {
  readonly label: string;
  readonly isOn: boolean;
  readonly onChange: (isOn: boolean) => void;
}

export function Check({ label, isOn, onChange }: CheckProps) {
  return (
    <label class="check">
      <input type="checkbox" checked={isOn} onChange={(event) => onChange(event.currentTarget.checked)} />
      {label}
    </label>
  );
}

/** A command to copy into a terminal. */
export function Command({ children }: { readonly children: string }) {
  const { t } = useApp();
  return (
    <figure class="command">
      <figcaption>{t.sameCommand}</figcaption>
      <div>
        <code>{children}</code>
        <CopyButton text={children} />
      </div>
    </figure>
  );
}

export function CopyButton({ text, label }: { readonly text: string; readonly label?: string }) {
  const { t } = useApp();
  const [isCopied, setCopied] = useState(false);
  const copy = async () => {
    await copyText(text);
    setCopied(true);
  };
  return (
    <Button kind="quiet" label={label ?? t.copyText} onClick={copy}>
      {isCopied ? "✓" : <CopyIcon />}
    </Button>
  );
}

function CopyIcon() {
  return (
    <svg width={14} height={14} viewBox="0 0 14 14" fill="none" stroke="currentColor" aria-hidden="true">
      <rect x={4.5} y={4.5} width={8} height={8} rx={1.5} />
      <path d="M9.5 2.5v-1h-8v8h1" />
    </svg>
  );
}

/** Pages without TLS have no Clipboard API, but can copy the selection. */
async function copyText(text: string): Promise<void> {
  if (navigator.clipboard !== undefined) return navigator.clipboard.writeText(text);
  const area = document.createElement("textarea");
  area.value = text;
  (document.querySelector("dialog[open]") ?? document.body).append(area);
  area.select();
  document.execCommand("copy");
  area.remove();
}

export function ProgressBar({ done, total, label }: { done: number; total: number; label: string }) {
  return (
    <div class="progress">
      <progress value={done} max={Math.max(total, 1)} aria-label={label} />
      <span>{label}</span>
    </div>
  );
}
