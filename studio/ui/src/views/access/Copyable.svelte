<!-- A line of text with a Copy button, such as a command or a key. -->
<script lang="ts">
  import Copy from "@lucide/svelte/icons/copy";

  import { copy } from "../../lib/clipboard";

  // noun completes the label of the button: "key" gives "Copy key".
  let { text, noun }: { text: string; noun: string } = $props();
</script>

<div class="copyable">
  <code>{text}</code>
  <button type="button" class="button" onclick={() => copy(text)}><Copy size={14} /> Copy {noun}</button>
</div>

<style>
  .copyable {
    display: flex;
    align-items: center;
    gap: 10px;
    padding: 6px 6px 6px 12px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--surface);
  }
  code {
    flex: 1;
    min-width: 0;
    word-break: break-all; /* a line break after a hyphen would look like the end of a word */
    user-select: all;
  }
</style>
