<!-- The navigation menu: the sections that have a view that the user can open. -->
<script lang="ts">
  import ChevronDown from "@lucide/svelte/icons/chevron-down";

  import { link, currentRoute } from "../lib/router.svelte";
  import { DATABASE_SECTIONS, findSection, availableTabs, SERVER_SECTIONS, viewLink, type Section } from "../sections";
  import type { View } from "../views";
  import { taskAlerts } from "../views/tasks/attention.svelte";

  // view is the open view, whose section is highlighted. onNavigate is called when the user follows
  // a link.
  let { view, switchDatabase, onNavigate }: { view: View | undefined; switchDatabase: () => void; onNavigate?: () => void } = $props();

  let nav: HTMLElement;

  $effect(() => {
    if (!view) return;
    // Scroll the highlighted entry into view, once the next frame has laid out the menu.
    const frame = requestAnimationFrame(() => nav.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" }));
    return () => cancelAnimationFrame(frame);
  });
</script>

<nav aria-label="Views" bind:this={nav}>
  <a class="brand" href={link("databases", {}, "")} onclick={onNavigate}>
    <svg viewBox="4 7 27 18" width="27" height="18" aria-hidden="true">
      <path
        d="M6 20c1-7 6-12 12-12 3 0 5 1.500 6 3.500l4 1.500-4 1.500c-.3 5.500-4 10.500-10 10.500-2 0-3.500-.5-5-1.500L4 25z"
        fill="#9aa5ff"
      />
    </svg>
    Rookery
  </a>
  {#if currentRoute.database}
    <button class="database" aria-label="Database {currentRoute.database}: switch database" onclick={switchDatabase}>
      <b>{currentRoute.database}</b><ChevronDown size={14} />
    </button>
  {/if}
  {#if currentRoute.database}
    {@render entries(DATABASE_SECTIONS)}
    <h2>Server</h2>
    {@render entries(SERVER_SECTIONS)}
  {:else}
    {@render entries([...SERVER_SECTIONS, ...DATABASE_SECTIONS])}
  {/if}
</nav>

{#snippet entries(sections: Section[])}
  <ul>
    {#each sections as section (section.title)}
      {const [firstTab] = $derived(availableTabs(section, currentRoute.database))}
      {#if firstTab}
        <li>
          <a
            href={viewLink(firstTab, currentRoute.database)}
            onclick={onNavigate}
            aria-current={section === findSection(view) || undefined}
          >
            <section.icon size={16} />{section.title}
          </a>
          {#if firstTab.path === "tasks" && taskAlerts.count}
            <b class="count">
              {taskAlerts.count}<span class="visually-hidden">{taskAlerts.count === 1 ? " needs" : " need"} attention</span>
            </b>
          {/if}
        </li>
      {/if}
    {/each}
  </ul>
{/snippet}

<style>
  nav {
    height: 100%;
    overflow: auto;
    padding: 0 10px 16px;
    background: var(--sidebar-bg);
    color: #c6cbdd;
    scrollbar-color: #3d4460 transparent;
    scrollbar-width: thin;
  }
  .brand {
    display: flex;
    align-items: center;
    gap: 9px;
    height: 48px;
    padding: 0 8px;
    color: #fff;
    font-size: 16px;
    font-weight: 600;
  }
  .brand:hover {
    text-decoration: none;
  }
  .database {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 6px;
    width: 100%;
    height: 34px;
    margin-bottom: 4px;
    padding: 0 10px;
    border: 1px solid #3d4460;
    border-radius: var(--radius);
    background: #282e47;
    color: #fff;
    cursor: pointer;
  }
  .database b {
    overflow: hidden;
    font-weight: 550;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  nav h2 {
    margin: 12px 8px 3px;
    color: #9aa1ba;
    font-size: var(--font-size-sm);
    font-weight: 500;
  }
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    position: relative;
  }
  .count {
    position: absolute;
    top: calc(50% - 9px);
    right: 8px;
    min-width: 18px;
    padding: 0 5px;
    border-radius: 9px;
    background: #f2bd62;
    color: #1b1f2e;
    font-size: 11px;
    line-height: 18px;
    text-align: center;
    pointer-events: none;
  }
  li a {
    display: flex;
    align-items: center;
    gap: 9px;
    height: 32px;
    padding: 0 8px;
    border-radius: 5px;
    overflow: hidden;
    color: inherit;
    white-space: nowrap;
  }
  li a:hover {
    background: #262c42;
    text-decoration: none;
  }
  li a[aria-current] {
    background: #353c60;
    color: #fff;
  }
  nav :focus-visible {
    outline-color: #a0a9ff;
  }

  @media (max-width: 760px) {
    li a {
      height: 36px; /* a larger touch target */
    }
  }
</style>
