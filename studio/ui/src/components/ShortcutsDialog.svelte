<!-- Lists the keyboard shortcuts that are available in the current view. -->
<script lang="ts">
  import { allShortcuts, formatShortcut } from "../lib/shortcuts";
  import Dialog from "./Dialog.svelte";

  let { close }: { close: () => void } = $props();

  // The keys that tables handle while they have the focus.
  const TABLE_SHORTCUTS = { "↑ ↓": "Move between rows", "Home End": "Jump to the first or last row", Space: "Select", Enter: "Open" };

  // Several shortcuts may have the same action.
  const keysByAction = new Map<string, string[]>();
  for (const { description, keys } of allShortcuts())
    keysByAction.set(description, [...(keysByAction.get(description) ?? []), formatShortcut(keys)]);
</script>

{#snippet row(keys: string[], description: string)}
  <div>
    <dt>
      {#each keys as key, i (key)}{i > 0 ? " or " : ""}<kbd>{key}</kbd>{/each}
    </dt>
    <dd>{description}</dd>
  </div>
{/snippet}

<Dialog title="Keyboard shortcuts" {close}>
  <dl>
    {#each keysByAction as [description, keys] (description)}{@render row(keys, description)}{/each}
  </dl>
  <h3>In tables</h3>
  <dl>
    {#each Object.entries(TABLE_SHORTCUTS) as [keys, description] (keys)}{@render row([keys], description)}{/each}
  </dl>
  <h3>In queries and patches</h3>
  <dl>{@render row([formatShortcut("mod+Enter")], "Run")}{@render row(["Ctrl Space"], "Autocomplete")}</dl>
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
    border: 1px solid var(--border);
    border-radius: 4px;
    background: var(--page-bg);
    font: var(--font-size-sm) var(--font-sans);
  }
</style>
