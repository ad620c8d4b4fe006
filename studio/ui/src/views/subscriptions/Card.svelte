<!-- A titled card, with optional buttons next to the title. -->
<script lang="ts">
  import type { Snippet } from "svelte";

  let { title, tools, children }: { title: string; tools?: Snippet; children: Snippet } = $props();

  let section: HTMLElement;

  // keepFocus focuses the card after an action has removed its own button, so that keyboard
  // navigation continues here and not at the top of the page.
  export function keepFocus() {
    if (document.activeElement === document.body || document.activeElement?.matches(":disabled")) section.focus({ preventScroll: true });
  }
</script>

<section class="card" aria-label={title} tabindex="-1" bind:this={section}>
  <header>
    <h2>{title}</h2>
    {@render tools?.()}
  </header>
  {@render children()}
</section>

<style>
  section {
    padding: 10px 14px 12px;
    outline: none;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 8px;
    min-height: 30px;
    margin-bottom: 4px;
  }
  h2 {
    margin-right: auto;
  }
  section :global(table.data-table :is(th, td):first-child) {
    padding-left: 2px;
  }
  section :global(table.data-table :is(th, td):last-child) {
    padding-right: 2px;
  }
  section :global(table.data-table tbody tr:last-child > td) {
    border-bottom: 0;
  }
  @media (max-width: 560px) {
    section :global(table.data-table :is(th, td)) {
      padding-inline: 4px;
    }
    section :global(table.data-table .button) {
      padding-inline: 4px;
    }
    section :global(table.data-table .optional) {
      display: none;
    }
  }
</style>
