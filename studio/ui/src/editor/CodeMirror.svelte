<!--
  The CodeMirror editor. Views use components/Editor.svelte, which loads this component on first
  use.

  The editor is mounted in a shadow root, where CodeMirror adds its styles as constructed style
  sheets. In the page itself it would add style elements, which the Content Security Policy forbids.
-->
<script lang="ts">
  import {
    acceptCompletion,
    autocompletion,
    closeBrackets,
    closeBracketsKeymap,
    completionKeymap,
    type CompletionSource,
  } from "@codemirror/autocomplete";
  import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
  import { bracketMatching, foldGutter, foldKeymap, indentOnInput } from "@codemirror/language";
  import { lintKeymap, setDiagnostics, type Diagnostic } from "@codemirror/lint";
  import { highlightSelectionMatches, search, searchKeymap } from "@codemirror/search";
  import { Compartment, EditorState, type Extension } from "@codemirror/state";
  import {
    drawSelection,
    EditorView,
    highlightActiveLine,
    highlightActiveLineGutter,
    keymap,
    lineNumbers,
    placeholder,
  } from "@codemirror/view";

  import type { EditorProps, ErrorMarker } from "../components/Editor.svelte";
  import { untrack } from "svelte";
  import { languages } from "./languages";
  import { theme } from "./theme";
  import { skipDuplicateSpace, typeOverSelection } from "./typing";

  let {
    value = $bindable(),
    label,
    language = "text",
    readonly = false,
    hint = "",
    markers = [],
    complete,
    submit,
    extensions = [],
  }: EditorProps & { complete?: CompletionSource; extensions?: Extension } = $props();

  const languageCompartment = new Compartment();
  const readonlyCompartment = new Compartment();
  let view: EditorView;

  const readonlyExtensions = (on: boolean) => [EditorState.readOnly.of(on), EditorView.editable.of(!on)];

  function mountEditor(host: HTMLElement) {
    const root = host.attachShadow({ mode: "open" });
    view = new EditorView({
      root,
      parent: root,
      state: EditorState.create({
        doc: value,
        extensions: [
          // Without the `submit` prop, run returns false, and the key keeps its default action.
          keymap.of([{ key: "Mod-Enter", run: () => (submit?.(), submit !== undefined) }]),
          lineNumbers(),
          foldGutter(),
          history(),
          drawSelection(),
          indentOnInput(),
          bracketMatching(),
          closeBrackets(),
          highlightActiveLine(),
          highlightActiveLineGutter(),
          highlightSelectionMatches(),
          search({ top: true }),
          // After the user picks a keyword, the list of completions opens again for the next word.
          autocompletion(complete ? { override: [complete], activateOnCompletion: (c) => c.type === "keyword" } : {}),
          skipDuplicateSpace,
          typeOverSelection,
          keymap.of([
            ...closeBracketsKeymap,
            ...defaultKeymap,
            ...searchKeymap,
            ...historyKeymap,
            ...foldKeymap,
            ...completionKeymap,
            ...lintKeymap,
            { key: "Tab", run: acceptCompletion },
            indentWithTab, // Escape followed by Tab leaves the editor
          ]),
          placeholder(hint),
          EditorView.lineWrapping,
          EditorView.contentAttributes.of({ "aria-label": label, spellcheck: "false", tabindex: "0" }),
          EditorView.updateListener.of((update) => {
            if (update.docChanged) value = update.state.doc.toString();
          }),
          languageCompartment.of(languages[language]()),
          readonlyCompartment.of(readonlyExtensions(readonly)),
          theme,
          extensions,
        ],
      }),
    });
    return () => view.destroy();
  }

  // toDiagnostic converts a marker, whose line and column are 1-based as on the server, to a
  // CodeMirror diagnostic.
  function toDiagnostic(marker: ErrorMarker): Diagnostic {
    const line = view.state.doc.line(Math.min(Math.max(1, marker.line), view.state.doc.lines));
    const at = Math.min(line.from + Math.max(0, marker.column - 1), line.to);
    // an error at the end of a line marks the last character
    const from = at === line.to && at > line.from ? at - 1 : at;
    const word = view.state.wordAt(from);
    return { from, to: word && word.from === from ? word.to : Math.min(from + 1, line.to), severity: "error", message: marker.message };
  }

  $effect(() => {
    if (value !== view.state.doc.toString()) view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: value } });
  });
  $effect(() => view.dispatch({ effects: languageCompartment.reconfigure(languages[language]()) }));
  $effect(() => view.dispatch({ effects: readonlyCompartment.reconfigure(readonlyExtensions(readonly)) }));
  $effect(() => view.dispatch(setDiagnostics(view.state, markers.map(toDiagnostic))));
</script>

<div class="editor" {@attach (host) => untrack(() => mountEditor(host))}></div>

<style>
  .editor {
    height: 100%;
    min-height: 0;
    overflow: hidden;
  }
</style>
