<!-- Lists the keyboard shortcuts that are available in the current view. -->
<script lang="ts">
  import { allShortcuts, readable } from "../lib/keys";
  import Dialog from "./Dialog.svelte";

  let { close }: { close: () => void } = $props();

  // The keys that tables handle while they have the focus.
  const TABLES = { "↑ ↓": "Move between rows", "Home End": "Jump to the first or last row", Space: "Select", Enter: "Open" };

  // Several shortcuts may have the same action.
  const here = new Map<string, string[]>();
  for (const { does, keys } of allShortcuts()) here.set(does, [...(here.get(does) ?? []), readable(keys)]);
</script>

{#snippet row(keys: string[], does: string)}
  <div>
    <dt>
      {#each keys as key, i (key)}{i > 0 ? " or " : ""}<kbd>{key}</kbd>{/each}
    </dt>
    <dd>{does}</dd>
  </div>
{/snippet}

<Dialog title="Keyboard shortcuts" {close}>
  <dl>
    {#each here as [does, keys] (does)}{@render row(keys, does)}{/each}
  </dl>
  <h3>In tables</h3>
  <dl>
    {#each Object.entries(TABLES) as [keys, does] (keys)}{@render row([keys], does)}{/each}
  </dl>
  <h3>In queries and patches</h3>
  <dl>{@render row([readable("mod+Enter")], "Run")}{@render row(["Ctrl Space"], "Autocomplete")}</dl>
</Dialog>

<style>
  dl {
    display: grid;
    gap: 6px;
    margin: 0;
  }
  div {
    display: grid;
    grid-template-columns: 150px 1fr;
  }
  dd {
    margin: 0;
  }
  kbd {
    padding: 1px 6px;
    border: 1px solid var(--line);
    border-radius: 4px;
    background: var(--page);
    font: var(--small) var(--font);
  }
</style>
