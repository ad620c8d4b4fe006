<!--
  A side-by-side diff of two texts. Views use components/DiffView.svelte, which loads this
  component. It is mounted in a shadow root, for the reason given in CodeMirror.svelte.
-->
<script lang="ts">
  import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
  import { MergeView } from "@codemirror/merge";
  import { EditorState } from "@codemirror/state";
  import { drawSelection, EditorView, keymap, lineNumbers } from "@codemirror/view";

  import type { DiffViewProps } from "../components/DiffView.svelte";
  import { untrack } from "svelte";
  import { languages } from "./languages";
  import { theme } from "./theme";
  import { typeOverSelection } from "./typing";

  let { before, value = $bindable(), labels, readonly = true }: DiffViewProps = $props();

  // Both sides scroll together with their container, and highlight differences in the Studio's
  // colors.
  const diffTheme = EditorView.theme({
    "&": { height: "auto" },
    "&.cm-merge-a .cm-changedLine, .cm-deletedChunk": { backgroundColor: "var(--error-bg)" },
    "&.cm-merge-b .cm-changedLine, .cm-inlineChangedLine": { backgroundColor: "var(--success-bg)" },
    "&.cm-merge-a .cm-changedText": { background: "none", textDecoration: "underline var(--error)" },
    "&.cm-merge-b .cm-changedText": { background: "none", textDecoration: "underline var(--success)" },
    "&.cm-merge-a .cm-changedLineGutter": { background: "var(--error)" },
    "&.cm-merge-b .cm-changedLineGutter": { background: "var(--success)" },
    ".cm-collapsedLines": { background: "var(--hover-bg)", color: "var(--muted)", padding: "3px 10px" },
    // Remove the symbols around the label of collapsed lines, because few fonts have them.
    ".cm-collapsedLines:before, .cm-collapsedLines:after": { content: "none" },
  });

  // createCopyButton creates the button that copies one change from the left side to the right.
  // MergeView listens only for mouse events on it. A click that comes from the keyboard, which has
  // an event.detail of 0, is therefore forwarded as a mousedown.
  function createCopyButton() {
    const button = document.createElement("button");
    button.textContent = "→";
    button.title = button.ariaLabel = `Copy this change to ${labels[1]}`;
    button.onclick = (event) => event.detail === 0 && button.dispatchEvent(new MouseEvent("mousedown", { bubbles: true }));
    return button;
  }

  function mountMergeView(host: HTMLElement) {
    const root = host.attachShadow({ mode: "open" });
    const sideExtensions = (label: string, isReadonly: boolean) => [
      lineNumbers(),
      drawSelection(),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": label, spellcheck: "false" }),
      EditorState.readOnly.of(isReadonly),
      EditorView.editable.of(!isReadonly),
      languages.json(),
      theme,
      diffTheme,
    ];
    const view = new MergeView({
      root,
      parent: root,
      a: { doc: before, extensions: sideExtensions(labels[0], true) },
      b: {
        doc: value,
        extensions: [
          history(),
          typeOverSelection,
          keymap.of([...defaultKeymap, ...historyKeymap]),
          EditorView.updateListener.of((update) => {
            if (update.docChanged) value = update.state.doc.toString();
          }),
          sideExtensions(labels[1], readonly),
        ],
      },
      revertControls: readonly ? undefined : "a-to-b",
      renderRevertControl: createCopyButton,
      collapseUnchanged: before === value ? undefined : { margin: 3, minSize: 6 },
    });
    return () => view.destroy();
  }
</script>

<div class="merge" {@attach (host) => untrack(() => mountMergeView(host))}></div>

<style>
  .merge {
    flex: 1;
    min-height: 0;
    overflow: auto;
    background: var(--surface);
  }
</style>
