<!--
  A code editor with syntax highlighting, error markers and completion. CodeMirror is loaded lazily,
  when the first editor is shown.
-->
<script lang="ts" module>
  import type { CompletionSource } from "@codemirror/autocomplete";
  import type { Extension } from "@codemirror/state";
  import type { Language } from "../editor/languages";

  // ErrorMarker is an error at a position in the text. The line and column are 1-based.
  export interface ErrorMarker {
    line: number;
    column: number;
    message: string;
  }

  export interface EditorProps {
    value: string;
    label: string; // the accessible name
    language?: Language;
    readonly?: boolean;
    hint?: string; // placeholder text
    markers?: ErrorMarker[];
    complete?: CompletionSource; // supplies the completions, in place of the language's own
    submit?: () => void; // called on Ctrl+Enter
    extensions?: Extension; // CodeMirror extensions; read once, when the editor mounts
  }

  const load = () => import("../editor/CodeMirror.svelte");
</script>

<script lang="ts">
  import ErrorMessage from "./ErrorMessage.svelte";

  let { value = $bindable(), ...rest }: EditorProps = $props();
</script>

{#await load() then { default: CodeMirror }}
  <CodeMirror bind:value {...rest} />
{:catch e}
  <ErrorMessage error={e} />
{/await}
