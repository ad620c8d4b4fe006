<!--
  A modal dialog for a question or a form. Escape closes it, and closing restores the previous
  focus.
-->
<script lang="ts">
  import type { Snippet } from "svelte";
  import X from "@lucide/svelte/icons/x";

  import { modal } from "../lib/modal";

  let {
    title,
    width = 460,
    close,
    submit,
    children,
    actions,
  }: {
    title: string;
    width?: number; // in pixels
    close: () => void;
    submit?: () => void; // called on Enter, and by buttons of type submit
    children: Snippet;
    actions?: Snippet;
  } = $props();
</script>

<dialog
  {@attach modal}
  aria-label={title}
  style:width="{width}px"
  oncancel={(event) => {
    event.preventDefault();
    close();
  }}
>
  <form
    onsubmit={(event) => {
      event.preventDefault();
      submit?.();
    }}
  >
    <header>
      <h2>{title}</h2>
      <button type="button" class="button ghost icon" aria-label="Close" onclick={close}><X size={16} /></button>
    </header>
    <div class="content">{@render children()}</div>
    {#if actions}<footer>{@render actions()}</footer>{/if}
  </form>
</dialog>

<style>
  dialog {
    max-width: calc(100vw - 32px);
    padding: 0;
    border: 1px solid var(--border);
    border-radius: 10px;
    background: var(--surface-raised);
    color: var(--text);
    box-shadow: var(--shadow);
  }
  dialog::backdrop {
    background: rgb(10 12 20 / 45%);
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    padding: 12px 10px 4px 18px;
  }
  .content {
    display: grid;
    gap: 14px;
    padding: 8px 18px 18px;
  }
  footer {
    display: flex;
    justify-content: flex-end;
    gap: 8px;
    padding: 12px 18px;
    border-top: 1px solid var(--border);
  }
</style>
