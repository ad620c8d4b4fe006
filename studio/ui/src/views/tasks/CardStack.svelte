<!--
  A column of cards in a tab of a task view. With the prop "form", the cards are laid out as a form,
  whose inputs only administrators can edit.
-->
<script lang="ts">
  import type { Snippet } from "svelte";

  import { may } from "../../lib/session.svelte";

  let { form = false, children }: { form?: boolean; children: Snippet } = $props();
</script>

<svelte:element this={form ? "fieldset" : "div"} class={["stack", { form }]} disabled={(form && !may("admin")) || undefined}>
  {@render children()}
</svelte:element>

<style>
  .stack {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
    min-width: 0;
    margin: 0;
    padding: 16px;
    border: 0;
  }
  .form {
    max-width: 820px;
  }
  .form > :global(.card) {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 8px;
  }
</style>
