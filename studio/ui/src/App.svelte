<!--
  The app shell around every view: menu, search, notifications, and a status bar with the statistics
  of the current database.
-->
<script lang="ts">
  import { tick, untrack, type Component } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import Bell from "@lucide/svelte/icons/bell";
  import Help from "@lucide/svelte/icons/circle-question-mark";
  import LockOpen from "@lucide/svelte/icons/lock-open";
  import MenuIcon from "@lucide/svelte/icons/menu";
  import Moon from "@lucide/svelte/icons/moon";
  import Search from "@lucide/svelte/icons/search";
  import ShieldCheck from "@lucide/svelte/icons/shield-check";
  import Sun from "@lucide/svelte/icons/sun";
  import User from "@lucide/svelte/icons/user";

  import AccountDialog from "./components/AccountDialog.svelte";
  import Confirm from "./components/Confirm.svelte";
  import Drawer from "./components/Drawer.svelte";
  import ShortcutsDialog from "./components/ShortcutsDialog.svelte";
  import Menu from "./components/Menu.svelte";
  import Tabs from "./components/Tabs.svelte";
  import Notifications from "./components/Notifications.svelte";
  import CommandPalette from "./components/CommandPalette.svelte";
  import ErrorMessage from "./components/ErrorMessage.svelte";
  import PlaygroundBanner from "./components/PlaygroundBanner.svelte";
  import { alertFeeds, alerts, watchAlerts } from "./lib/alerts.svelte";
  import { exposureWarning } from "./lib/exposure";
  import { formatBytes, pluralize } from "./lib/format";
  import { describePermission } from "./lib/grants";
  import { formatShortcut, registerShortcuts } from "./lib/shortcuts";
  import { FIRST_PAGE, manualLink } from "./lib/manual";
  import { watchOperations, isRunning, notices, operations, showToast } from "./lib/notifications.svelte";
  import { blockedNavigation, navigate, guardUnsaved, hasUnsaved, link, currentRoute } from "./lib/router.svelte";
  import { isAuthenticated, isPlayground, may, session } from "./lib/session.svelte";
  import { toggleTheme, theme } from "./lib/preferences.svelte";
  import {
    backupWarningLabel,
    currentDatabase,
    findDatabase,
    selectDatabase,
    isOpen,
    isRestoring,
    refreshState,
    server,
  } from "./lib/state.svelte";
  import { findView, mayOpen, type View } from "./views";
  import { watchTaskAlerts } from "./views/tasks/attention.svelte";

  // searchMode is the scope of the command palette's search, or "" while the palette is closed.
  let searchMode = $state<"" | "everything" | "databases">("");
  let showShortcuts = $state(false); // the shortcuts dialog is open
  let showAccount = $state(false); // the account dialog is open
  // loadedView is set once the module of the view has loaded.
  let loadedView = $state.raw<{ view: View; Component: Component }>();
  let failure = $state<unknown>(null); // why the module of the view could not be loaded
  let menuOpen = $state(false); // the menu drawer of narrow windows is open
  let viewVersion = $state(0); // incremented to load the current view again
  let main: HTMLElement;

  // The styles below and the views use the same breakpoint.
  const narrowScreen = new MediaQuery("max-width: 760px");

  const me = $derived(session.me!);
  const securityWarning = $derived(isPlayground() ? "" : exposureWarning(me));
  const view = $derived(findView(currentRoute.view, currentRoute.database));
  const database = $derived(findDatabase(currentRoute.database));
  const staleCount = $derived(currentDatabase.stats?.Indexes.filter((i) => i.IsStale).length ?? 0);
  const runningCount = $derived(operations.list.filter(isRunning).length);
  const bellCount = $derived(alerts.active.length + (runningCount || notices.unread));
  const bellLabel = $derived(
    ["Notifications", alerts.active.length && pluralize(alerts.active.length, "alert"), notices.unread && `${notices.unread} new`]
      .filter(Boolean)
      .join(", "),
  );

  // Start polling the server state. selectDatabase calls refreshState itself, but only if the name
  // changes, and the name is initially empty.
  if (currentRoute.database) selectDatabase(currentRoute.database);
  else void refreshState();

  $effect(() => {
    const db = currentRoute.database;
    untrack(() => {
      selectDatabase(db);
      void watchOperations(db);
    });
  });

  // While the current database is serving requests, count its tasks that need attention, for the
  // badge in the menu.
  const watchedDatabase = $derived(isOpen(database) && !isPlayground() ? currentRoute.database : "");
  $effect(() => (watchedDatabase ? untrack(() => watchTaskAlerts(watchedDatabase)) : undefined));

  // The paths are joined, so that the feeds reconnect only if the paths change.
  const alertPaths = $derived(alertFeeds(currentRoute.database).join(" "));
  $effect(() => (alertPaths ? untrack(() => watchAlerts(alertPaths.split(" "))) : undefined));

  $effect(() => {
    const requested = view;
    failure = null;
    requested?.load().then(
      (module) => {
        if (requested !== view) return; // the user has opened another view during the load
        const isNavigation = loadedView !== undefined;
        loadedView = { view: requested, Component: module.default };
        // If the clicked link was removed along with the old view, the keyboard focus falls back to
        // the body. Move it to the new view instead, so that Tab does not start at the top of the
        // page.
        if (isNavigation) void tick().then(() => document.activeElement === document.body && main.focus({ preventScroll: true }));
      },
      (e) => (failure = e),
    );
  });

  $effect(() => {
    document.title = [view?.title, currentRoute.database, "Rookery"].filter(Boolean).join(" · ");
  });

  // Close the menu drawer when the database, the view or the layout changes. The void expression
  // makes the effect depend on them.
  $effect(() => {
    void [currentRoute.database, currentRoute.view, narrowScreen.current];
    menuOpen = false;
  });

  $effect(() =>
    registerShortcuts(
      { keys: "mod+k", description: "Search", run: () => (searchMode = "everything") },
      { keys: "/", description: "Search", run: () => (searchMode = "everything") },
      { keys: "?", description: "Show keyboard shortcuts", run: () => (showShortcuts = true) },
    ),
  );

  // Help opens in a new tab while the view has unsaved changes.
  function setHelpTarget({ currentTarget }: { currentTarget: HTMLAnchorElement }) {
    currentTarget.target = hasUnsaved() ? "_blank" : "";
  }

  // onPlaygroundReset shows the new data, unless that would discard the user's unsaved text.
  async function onPlaygroundReset() {
    showToast("The playground was reset.");
    await refreshState();
    if (hasUnsaved()) return;
    if (currentRoute.database && !database) navigate(link("databases", {}, ""));
    else viewVersion++;
  }

  const confirmLeave = () => {
    const { to } = blockedNavigation;
    guardUnsaved(undefined);
    navigate(to);
  };
</script>

<nav aria-label="Skip links">
  <a class="skip-link" href={location.hash || "#"} onclick={(event) => (event.preventDefault(), main.focus())}> Skip to content </a>
</nav>

<div class="app-shell">
  {#if !narrowScreen.current}
    <div class="sidebar"><Menu {view} switchDatabase={() => (searchMode = "databases")} /></div>
  {/if}

  <header>
    {#if narrowScreen.current}
      <button class="button ghost icon" aria-label="Menu" aria-haspopup="dialog" onclick={() => (menuOpen = true)}>
        <MenuIcon size={18} />
      </button>
    {/if}
    <div class="title">
      <h1>{view?.title ?? "Not found"}</h1>
      {#if narrowScreen.current && currentRoute.database}<p class="muted small">{currentRoute.database}</p>{/if}
    </div>
    <button class="search" title="Search" onclick={() => (searchMode = "everything")}>
      <Search size={14} /> <span>Search</span> <kbd>{formatShortcut("mod+k")}</kbd>
    </button>
    <a class="button ghost icon" aria-label="Help" title="Help" href={manualLink(view?.help ?? FIRST_PAGE)} onclick={setHelpTarget}>
      <Help size={16} />
    </a>
    <button class="button ghost icon bell" aria-label={bellLabel} popovertarget="notifications">
      <Bell size={16} />
      {#if bellCount}<b class={{ busy: runningCount }} data-severity={alerts.highestSeverity}>{bellCount}</b>{/if}
    </button>
    <button class="button ghost icon" aria-label={theme.current === "dark" ? "Light theme" : "Dark theme"} onclick={toggleTheme}>
      {#if theme.current === "dark"}<Sun size={16} />{:else}<Moon size={16} />{/if}
    </button>
    {#if isAuthenticated()}
      <button class="button ghost account-button" aria-label="Signed in as {me.Name}" onclick={() => (showAccount = true)}>
        <User size={16} /><span>{me.Name}</span>
      </button>
    {/if}
  </header>

  {#if view}<Tabs {view} />{/if}

  <main id="view" tabindex="-1" bind:this={main}>
    {#if isPlayground()}<PlaygroundBanner onReset={onPlaygroundReset} />{/if}
    {#if securityWarning}
      <p class="security-banner" role="alert">
        <LockOpen size={15} />
        <span>
          {securityWarning}
          {#if view?.path !== "access"}<a href={link("access", {}, "")}>Secure this node</a>{/if}
        </span>
      </p>
    {/if}
    {#if !server.reachable}<p class="offline-banner" role="alert">Can't reach the server. Reconnecting…</p>{/if}
    {#if failure}
      <ErrorMessage error={failure} retry={() => location.reload()} />
    {:else if !view}
      <p class="empty-state">This view doesn't exist. <a href={link("databases", {}, "")}>Go to databases</a></p>
    {:else if isPlayground() && !mayOpen(view, currentRoute.database)}
      <section class="empty-state">
        <h2>This view isn't part of the playground</h2>
        <p><a href={manualLink("start/install.md")}>Install Rookery</a> to try it.</p>
      </section>
    {:else if !may(view.needs)}
      <section class="empty-state">
        <h2>You don't have access to this view</h2>
        <p>
          It requires {describePermission(view.needs, currentRoute.database)}, and you are signed in as {me.Name}. Ask an operator for
          access, or
          <a href={link("databases", {}, "")}>go to your databases</a>.
        </p>
      </section>
    {:else if isRestoring(database) && view.path !== "manual"}
      <section class="empty-state" role="status">
        <h2>{currentRoute.database} is being restored</h2>
        <p>
          This page opens when the restore is complete.
          {#if may("operator")}<a href={link("operations", {}, "")}>View progress</a>{/if}
        </p>
      </section>
    {:else if loadedView?.view === view}
      <!--
        Render nothing until the new view is loaded. The previous view would treat the new URL as
        its own.
      -->
      {#key `${currentRoute.database}/${currentRoute.view}/${viewVersion}`}<div class="view-container"><loadedView.Component /></div>{/key}
    {/if}
  </main>

  <footer>
    {#if currentDatabase.stats}
      <span>{pluralize(currentDatabase.stats.CountOfDocuments, "document")}</span>
      <span>
        {pluralize(currentDatabase.stats.CountOfIndexes, "index", "indexes")}{#if staleCount}, <b class="warning">
            {staleCount} stale
          </b>{/if}
      </span>
      <span>{formatBytes(currentDatabase.stats.SizeOnDisk.SizeInBytes)} on disk</span>
      {#if currentDatabase.stats.CountOfDocumentsConflicts}<b class="error">
          {pluralize(currentDatabase.stats.CountOfDocumentsConflicts, "conflict")}
        </b>{/if}
    {/if}
    {#if backupWarningLabel(database)}
      {#if may("admin")}<a class="open warning" href={link("backups")} title={database!.Backup.Warning}>{backupWarningLabel(database)}</a>
      {:else}<span class="warning" title={database!.Backup.Warning}>{backupWarningLabel(database)}</span>{/if}
    {/if}
    {#if database?.RestoredFrom?.TasksOff}<a class="open warning" href={link("tasks")}>Restored, tasks off</a>{/if}
    <button class="link ml-auto" onclick={() => (showShortcuts = true)}>Shortcuts</button>
    {#if !isAuthenticated() && !isPlayground()}
      <a class="open warning" href={link("access", {}, "")} title="This node accepts requests without authentication">
        <LockOpen size={12} /> Not secured
      </a>
    {/if}
    {#if server.production}
      <span class="open success" title="This node refuses settings that are only for development">
        <ShieldCheck size={12} /> Production mode
      </span>
    {/if}
    <span class="version">Node {server.node}</span>
    <span class="version">Rookery {server.version}</span>
  </footer>
</div>

{#if menuOpen}
  <Drawer label="Menu" close={() => (menuOpen = false)}>
    <Menu {view} switchDatabase={() => ((menuOpen = false), (searchMode = "databases"))} onNavigate={() => (menuOpen = false)} />
  </Drawer>
{/if}
{#if searchMode}<CommandPalette databasesOnly={searchMode === "databases"} close={() => (searchMode = "")} />{/if}
{#if showShortcuts}<ShortcutsDialog close={() => (showShortcuts = false)} />{/if}
{#if showAccount}<AccountDialog {me} close={() => (showAccount = false)} />{/if}
<Notifications />
{#if blockedNavigation.to}
  <Confirm title="Leave without saving?" confirmLabel="Leave" onConfirm={confirmLeave} close={() => (blockedNavigation.to = "")}>
    <p>Your unsaved changes will be lost.</p>
  </Confirm>
{/if}

<style>
  .app-shell {
    display: grid;
    grid-template: 48px auto minmax(0, 1fr) 26px / 216px minmax(0, 1fr);
    grid-template-areas: "nav header" "nav tabs" "nav main" "footer footer";
    height: 100%;
  }
  .skip-link {
    position: absolute;
    top: -60px;
    left: 8px;
    z-index: 9;
    padding: 8px 12px;
    background: var(--surface-raised);
  }
  .skip-link:focus {
    top: 8px;
  }

  .sidebar {
    grid-area: nav;
    min-height: 0;
  }

  header {
    grid-area: header;
    display: flex;
    align-items: center;
    gap: 4px;
    padding: 0 10px 0 16px;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  .title {
    min-width: 0;
  }
  .title > * {
    overflow: hidden;
    line-height: 1.25;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  header > :is(a, button) {
    flex: none;
  }
  .search {
    display: flex;
    align-items: center;
    gap: 7px;
    height: 30px;
    margin: 0 6px 0 auto;
    padding: 0 8px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--page-bg);
    color: var(--muted);
    cursor: pointer;
  }
  kbd {
    margin-left: 28px;
    font: var(--font-size-sm) var(--font-sans);
  }
  .account-button span {
    max-width: min(200px, 20vw);
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .bell {
    position: relative;
  }
  .bell b {
    position: absolute;
    top: 0;
    right: 0;
    min-width: 15px;
    padding: 0 4px;
    border-radius: 8px;
    background: var(--accent);
    color: var(--on-accent);
    font-size: 10px;
    line-height: 15px;
  }
  .bell b[data-severity="warning"] {
    background: var(--warning);
  }
  .bell b[data-severity="critical"] {
    background: var(--error);
  }

  main {
    grid-area: main;
    display: flex;
    flex-direction: column;
    min-height: 0;
    outline: none;
  }
  .view-container {
    flex: 1;
    min-height: 0;
  }
  .offline-banner {
    padding: 6px 16px;
    background: var(--error-bg);
    color: var(--error);
  }
  .security-banner {
    display: flex;
    align-items: center;
    gap: 8px;
    padding: 7px 16px;
    background: #b3261e; /* the same in both themes */
    color: #fff;
  }
  .security-banner a {
    color: inherit;
    outline-color: #fff;
  }
  .empty-state {
    padding: 24px 16px;
  }

  footer {
    grid-area: footer;
    display: flex;
    align-items: center;
    gap: 18px;
    padding: 0 12px;
    overflow: auto hidden; /* in a narrow window this element scrolls instead of the page */
    scrollbar-width: none;
    border-top: 1px solid var(--border);
    background: var(--surface);
    color: var(--muted);
    font-size: var(--font-size-sm);
    white-space: nowrap;
  }
  .open {
    display: flex;
    align-items: center;
    gap: 4px;
    height: 24px;
  }
  .ml-auto {
    margin-left: auto;
  }

  @media (max-width: 760px) {
    .app-shell {
      grid-template: 48px auto minmax(0, 1fr) auto / minmax(0, 1fr);
      grid-template-areas: "header" "tabs" "main" "footer";
    }
    header {
      gap: 2px;
      padding: 0 6px;
    }
    .search {
      margin-right: 0;
      border-color: transparent;
      background: none;
      color: inherit;
    }
    .account-button {
      padding: 0 6px;
    }
    .search span,
    .account-button span,
    kbd,
    .ml-auto,
    .version {
      display: none;
    }
    footer {
      flex-wrap: wrap;
      gap: 0 14px;
      line-height: 24px;
    }
  }
</style>
