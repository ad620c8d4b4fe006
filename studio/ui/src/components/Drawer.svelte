<!--
  A panel over the left side of the page. Escape, its close button or a tap outside closes it.
-->
<script lang="ts">
  import type { Snippet } from "svelte";
  import X from "@lucide/svelte/icons/x";

  import { modal } from "../lib/modal";

  let { label, close, children }: { label: string; close: () => void; children: Snippet } = $props();
</script>

<dialog
  {@attach modal}
  aria-label={label}
  oncancel={(event) => (event.preventDefault(), close())}
  onclick={(event) => event.target === event.currentTarget && close()}
>
  <button class="button ghost icon" aria-label="Close" onclick={close}><X size={18} /></button>
  {@render children()}
</dialog>

<style>
  dialog {
    width: min(280px, 85vw);
    height: 100%;
    max-height: none;
    margin: 0;
    padding: 0;
    border: 0;
    box-shadow: var(--shadow);
  }
  dialog::backdrop {
    background: rgb(10 12 20 / 45%);
  }
  button.button {
    position: absolute;
    top: 9px;
    right: 10px;
    background: var(--sidebar-bg);
    color: #fff;
  }
  button.button:hover:not(:disabled) {
    background: #353c60;
  }
</style>
