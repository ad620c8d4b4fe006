// The CodeMirror theme, built from the colors in app.css.

import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorView } from "@codemirror/view";
import { tags as t } from "@lezer/highlight";

const highlightStyle = HighlightStyle.define([
  { tag: [t.keyword, t.modifier, t.operatorKeyword], color: "var(--syntax-keyword)", fontWeight: "600" },
  { tag: [t.string, t.special(t.string), t.regexp], color: "var(--syntax-string)" },
  { tag: [t.number, t.bool, t.null], color: "var(--syntax-number)" },
  { tag: [t.propertyName, t.typeName, t.className], color: "var(--accent)" },
  { tag: [t.comment], color: "var(--muted)", fontStyle: "italic" },
  { tag: [t.function(t.variableName), t.function(t.propertyName)], color: "var(--warning)" },
  { tag: [t.invalid], color: "var(--error)" },
]);

const baseTheme = EditorView.theme({
  "&": { height: "100%", fontSize: "13px", backgroundColor: "var(--surface)", color: "var(--text)" },
  "&.cm-focused": { outline: "2px solid var(--accent)", outlineOffset: "-2px" },
  ".cm-scroller": { fontFamily: "var(--font-mono)", lineHeight: "1.5" },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-cursor": { borderLeftColor: "var(--text)" },
  ".cm-gutters": { backgroundColor: "var(--surface)", color: "var(--muted)", borderRight: "1px solid var(--border)" },
  // highlight the whole line, because the marker may cover only one character
  "[data-language=javascript] .cm-line:has(.cm-lintRange-error)": { backgroundColor: "var(--error-bg)" },
  ".cm-activeLine, .cm-activeLineGutter": { backgroundColor: "color-mix(in srgb, var(--hover-bg) 55%, transparent)" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "var(--selected-bg)",
  },
  ".cm-selectionMatch": { backgroundColor: "var(--hover-bg)" },
  ".cm-foldPlaceholder": { border: "none", backgroundColor: "var(--hover-bg)", color: "var(--muted)" },
  ".cm-placeholder": { color: "var(--muted)" },
  ".cm-panels, .cm-tooltip": {
    border: "1px solid var(--border)",
    borderRadius: "6px",
    backgroundColor: "var(--surface-raised)",
    color: "var(--text)",
    fontFamily: "var(--font-sans)",
  },
  ".cm-tooltip-autocomplete > ul > li[aria-selected]": { backgroundColor: "var(--selected-bg)", color: "var(--text)" },
  ".cm-completionDetail": { color: "var(--muted)", fontStyle: "normal" },
  ".cm-diagnostic": { padding: "5px 10px", whiteSpace: "pre-wrap" },
  ".cm-panel.cm-search": { padding: "6px 8px", fontSize: "var(--font-size-sm)" },
  ".cm-panel.cm-search input, .cm-panel.cm-search button, .cm-panel.cm-search label": { fontSize: "var(--font-size-sm)" },
  ".cm-textfield": { border: "1px solid var(--border)", backgroundColor: "var(--surface)", color: "var(--text)" },
  ".cm-button": { border: "1px solid var(--border)", backgroundColor: "var(--surface)", backgroundImage: "none", color: "var(--text)" },
});

export const theme = [baseTheme, syntaxHighlighting(highlightStyle)];
