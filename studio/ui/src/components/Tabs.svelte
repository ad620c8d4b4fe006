<!-- Tab links to related views. The `tabs` prop maps view paths to titles. -->
<script lang="ts">
  import { link, currentRoute } from "../lib/router.svelte";

  let { label, tabs }: { label: string; tabs: Record<string, string> } = $props();
</script>

<nav aria-label={label}>
  {#each Object.entries(tabs) as [path, title] (path)}
    <a href={link(path)} aria-current={path === currentRoute.view ? "page" : undefined}>{title}</a>
  {/each}
</nav>

<style>
  nav {
    display: flex;
    flex: none;
    padding: 0 6px;
    overflow-x: auto;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  nav a {
    padding: 9px 10px 7px;
    border-bottom: 2px solid transparent;
    outline-offset: -2px;
    color: var(--soft);
    white-space: nowrap;
  }
  nav a[aria-current] {
    border-color: var(--accent);
    color: var(--text);
  }
</style>
