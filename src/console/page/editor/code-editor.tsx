import { useEffect, useRef } from "preact/hooks";
import { useApp, useLatest } from "../ui/app.ts";
import type { EditorHandle, EditorOptions } from "./code-mirror.ts";

interface CodeEditorProps extends EditorOptions {
  readonly text: string;
  readonly onInput?: (text: string) => void;
  readonly hasFocus?: boolean;
}

/**
 * Loads the editor's code when the first value is shown. An editable editor owns its text, and `text` is only the
 * initial value: feeding a stale value back would undo recent typing.
 */
export function CodeEditor(props: CodeEditorProps) {
  const { text, label, language, isReadOnly, isCrlf = false } = props;
  const { t } = useApp();
  const parent = useRef<HTMLDivElement>(null);
  const handle = useRef<EditorHandle>(undefined);
  const latest = useLatest(props);
  useEffect(() => {
    import("./code-mirror.ts").then(({ openEditor }) => {
      // The reference is cleared at once when the editor is removed; this effect's cleanup may run later.
      if (parent.current === null) return;
      handle.current = openEditor(parent.current, {
        ...latest.current,
        phrases: t.editorPhrases,
        onInput: (text) => latest.current.onInput?.(text),
      });
      if (latest.current.hasFocus) handle.current.focus();
    });
    return () => handle.current?.close();
  }, []);
  useEffect(() => {
    if (isReadOnly) handle.current?.setText(text);
  }, [text, isReadOnly]);
  useEffect(() => {
    handle.current?.setOptions({ label, language, isReadOnly, isCrlf });
  }, [label, language, isReadOnly, isCrlf]);
  return <div ref={parent} class="editor" />;
}
