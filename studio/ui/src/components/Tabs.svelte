<!-- Links to the views of the current section. It is empty if the view is not one of several tabs. -->
<script lang="ts">
  import { currentRoute } from "../lib/router.svelte";
  import { findSection, availableTabs, viewLink } from "../sections";
  import type { View } from "../views";

  let { view }: { view: View } = $props();

  let nav = $state<HTMLElement>();

  const section = $derived(findSection(view));
  const tabs = $derived(section ? availableTabs(section, currentRoute.database) : []);
  const currentIndex = $derived(tabs.indexOf(view));

  // On a phone, the tabs scroll horizontally.
  $effect(() => {
    const current = nav?.querySelectorAll("a")[currentIndex];
    if (nav && current) nav.scrollLeft = current.offsetLeft + (current.offsetWidth - nav.clientWidth) / 2;
  });
</script>

{#if tabs.length > 1 && currentIndex >= 0}
  <nav aria-label="Section tabs" bind:this={nav}>
    {#each tabs as tab (tab)}
      <a href={viewLink(tab, currentRoute.database)} aria-current={tab === view ? "page" : undefined}>{tab.tabTitle ?? tab.title}</a>
    {/each}
  </nav>
{/if}

<style>
  nav {
    display: flex;
    position: relative;
    grid-area: tabs;
    padding: 0 6px;
    overflow-x: auto;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  nav a {
    padding: 9px 10px 7px;
    border-bottom: 2px solid transparent;
    outline-offset: -2px;
    color: var(--muted);
    white-space: nowrap;
  }
  nav a[aria-current] {
    border-color: var(--accent);
    color: var(--text);
  }
</style>
