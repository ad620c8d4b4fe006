<!--
  The toasts in the corner, and the notification center with alerts, long-running operations and
  past notifications.
-->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";

  import { alerts } from "../lib/alerts.svelte";
  import { formatTime, pluralize } from "../lib/format";
  import { dismiss, dismissAll, hideToast, notices, operations } from "../lib/notifications.svelte";
  import { link } from "../lib/router.svelte";
  import { may } from "../lib/session.svelte";
  import AlertCard from "./AlertCard.svelte";
  import OperationStatus from "./OperationStatus.svelte";

  const VISIBLE_MAX = 10; // number of operations to list

  let open = $state(false);
  let showSilenced = $state(false);
  let notificationCenter: HTMLElement;

  const close = () => notificationCenter.hidePopover();

  $effect(() => {
    if (open) notices.unread = 0;
  });
</script>

{#if !open}
  <div class="toasts" role="status">
    {#each notices.toasts as notice (notice.key)}
      <div class="notice {notice.kind}">
        <p>
          {notice.text}
          {#if notice.link}<a href={notice.link.to}>{notice.link.text}</a>{/if}
        </p>
        <button class="button ghost icon" aria-label="Dismiss" onclick={() => hideToast(notice)}><X size={14} /></button>
      </div>
    {/each}
  </div>
{/if}

<!-- The bell button in App opens this popover. Escape or a click outside closes it. -->
<aside
  id="notifications"
  popover="auto"
  aria-label="Notifications"
  bind:this={notificationCenter}
  ontoggle={(event) => (open = event.newState === "open")}
>
  {#if open}
    <header>
      <h2>Notifications</h2>
      <button class="button ghost icon" aria-label="Close" popovertarget="notifications" popovertargetaction="hide"><X size={16} /></button>
    </header>
    <div class="list">
      {#if alerts.disconnected}<p class="warning">Alerts may be out of date. Reconnecting…</p>{/if}
      {#each alerts.active as alert (alert.Id)}<AlertCard {alert} onNavigate={close} />{/each}
      {#if alerts.omitted}<p class="muted">{pluralize(alerts.omitted, "more alert")} not shown.</p>{/if}
      {#if alerts.silenced.length > 0}
        <button class="button" aria-expanded={showSilenced} onclick={() => (showSilenced = !showSilenced)}>
          {pluralize(alerts.silenced.length, "hidden alert")}
        </button>
        {#each showSilenced ? alerts.silenced : [] as alert (alert.Id)}<AlertCard {alert} onNavigate={close} />{/each}
      {/if}
      {#each operations.list.slice(0, VISIBLE_MAX) as operation (`${operation.database}/${operation.Id}`)}
        <OperationStatus {operation} />
      {/each}
      {#if operations.list.length > 0 && may("read")}
        <a href={link("operations")} onclick={close}>All operations</a>
      {/if}
      {#if notices.history.length > 0}<button class="button" onclick={dismissAll}>Dismiss all</button>{/if}
      {#each notices.history as notice (notice.key)}
        <article class="notice {notice.kind}">
          <p>
            {notice.text}
            {#if notice.link}<a href={notice.link.to}>{notice.link.text}</a>{/if}
            <br /><small>{formatTime(notice.at)}</small>
          </p>
          <button class="button ghost icon" aria-label="Dismiss" onclick={() => dismiss(notice)}><X size={14} /></button>
        </article>
      {/each}
      {#if alerts.all.length + operations.list.length + notices.history.length === 0}<p class="muted">No notifications yet.</p>{/if}
    </div>
  {/if}
</aside>

<style>
  .toasts {
    position: fixed;
    right: 16px;
    bottom: 40px;
    z-index: 5;
    display: grid;
    gap: 8px;
    width: 380px;
    max-width: calc(100vw - 32px);
  }
  .notice {
    display: flex;
    justify-content: space-between;
    gap: 8px;
    padding: 9px 6px 9px 14px;
    border-radius: var(--radius);
    background: var(--surface-raised);
  }
  .notice p {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  .toasts .notice {
    border: 1px solid var(--border);
    box-shadow: var(--shadow);
  }
  .notice.error {
    background: var(--error-bg);
    color: var(--error);
  }
  .notice .button {
    flex: none;
    margin: -5px 0;
  }
  aside {
    position: fixed;
    inset: 48px 0 26px auto;
    flex-direction: column;
    width: 380px;
    max-width: 100vw;
    height: auto;
    margin: 0;
    padding: 0;
    border: 0;
    border-left: 1px solid var(--border);
    background: var(--surface-raised);
    color: inherit;
    box-shadow: var(--shadow);
  }
  aside:popover-open {
    display: flex;
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    padding: 10px 10px 10px 16px;
  }
  .list {
    flex: 1;
    display: grid;
    align-content: start;
    gap: 10px;
    overflow: auto;
    padding: 0 16px 16px;
  }
  .list > .button {
    justify-self: start;
  }
</style>
