// CodeMirror for values. It runs in a shadow root, where it uses constructed style sheets: the page's CSP forbids
// style elements.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { search, searchKeymap } from "@codemirror/search";
import { Compartment, EditorState, type Extension } from "@codemirror/state";
import { drawSelection, EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";

type EditorLanguage = "plain" | "json" | "yaml";

export interface EditorOptions {
  readonly label: string;
  readonly language: EditorLanguage;
  readonly isReadOnly: boolean;
  /** Each line break stands for "\r\n", so pasted ones lose their "\r" too. */
  readonly isCrlf?: boolean;
}

export interface EditorHandle {
  /** Keeps the cursor if the text is the same. */
  readonly setText: (text: string) => void;
  readonly setOptions: (options: EditorOptions) => void;
  readonly focus: () => void;
  readonly close: () => void;
}

const theme = EditorView.theme({
  "&": { height: "100%", color: "var(--text)", backgroundColor: "var(--field)", fontSize: "13px" },
  "&.cm-focused": { outline: "2px solid var(--accent)", outlineOffset: "-1px" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.5" },
  ".cm-gutters": { backgroundColor: "var(--field)", color: "var(--faint)", border: "none" },
  ".cm-cursor": { borderLeftColor: "var(--text)" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "var(--selected)",
  },
  ".cm-panels": { backgroundColor: "var(--panel)", color: "var(--text)" },
  // CodeMirror's own colours for these are fixed, and suit only a light page.
  ".cm-panels-top": { borderBottomColor: "var(--line)" },
  ".cm-panels-bottom": { borderTopColor: "var(--line)" },
  ".cm-textfield, .cm-button": {
    background: "var(--field)",
    color: "var(--text)",
    border: "1px solid var(--edge)",
    borderRadius: "4px",
    fontSize: "12px",
  },
  ".cm-button:active": { background: "var(--selected)" },
  ".cm-searchMatch": { backgroundColor: "var(--warning-back)", outline: "1px solid var(--edge)" },
  ".cm-searchMatch-selected": { outline: "2px solid var(--warning)" },
  ".cm-specialChar": { color: "var(--bad)" },
});

const colours = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: "var(--code-name)" },
  { tag: [tags.string, tags.content], color: "var(--code-text)" },
  { tag: [tags.number, tags.bool, tags.null, tags.keyword], color: "var(--code-value)" },
  { tag: tags.comment, color: "var(--faint)" },
]);

/** Longer texts are too expensive to highlight. */
const colouredLengthMax = 2_000_000;

function extensionsFor({ label, language, isReadOnly, isCrlf }: EditorOptions, length: number): Extension {
  const isColoured = length <= colouredLengthMax;
  return [
    EditorState.readOnly.of(isReadOnly),
    EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
    isCrlf ? EditorView.clipboardInputFilter.of((text) => text.replaceAll("\r\n", "\n")) : [],
    isColoured && language === "json" ? json() : [],
    isColoured && language === "yaml" ? yaml() : [],
  ];
}

export function openEditor(
  parent: HTMLElement,
  options: EditorOptions & {
    readonly text: string;
    readonly phrases: Readonly<Record<string, string>>;
    readonly onInput: (text: string) => void;
  },
): EditorHandle {
  const changing = new Compartment();
  const view = new EditorView({
    parent: parent.shadowRoot ?? parent.attachShadow({ mode: "open" }),
    state: EditorState.create({
      doc: options.text,
      extensions: [
        // Only "\n" ends a line. Other line separators stay in the text and are visible.
        EditorState.lineSeparator.of("\n"),
        EditorState.phrases.of(options.phrases),
        lineNumbers(),
        highlightSpecialChars(),
        history(),
        drawSelection(),
        search({ top: true }),
        syntaxHighlighting(colours),
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
        EditorView.lineWrapping,
        theme,
        changing.of(extensionsFor(options, options.text.length)),
        EditorView.updateListener.of((update) => {
          if (update.docChanged) options.onInput(update.state.sliceDoc());
        }),
      ],
    }),
  });
  return {
    setText: (text) => {
      if (view.state.sliceDoc() === text) return;
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
    },
    setOptions: (options) => {
      const extensions = extensionsFor(options, view.state.doc.length);
      view.dispatch({ effects: changing.reconfigure(extensions) });
    },
    focus: () => view.focus(),
    close: () => view.destroy(),
  };
}
