<!-- An alert in the notification center, with its cause, its cure and its actions. -->
<script lang="ts">
  import { alertView, needsOtherNode } from "../lib/alert-views";
  import { alerts, dismissAlert, dismissAlertForever, maySilence, postponeAlert, restoreAlert, type Alert } from "../lib/alerts.svelte";
  import { apiUrl } from "../lib/api";
  import { formatTime, pluralize } from "../lib/format";
  import { manualLink } from "../lib/manual";
  import MoreMenu from "./MoreMenu.svelte";

  let { alert, onNavigate }: { alert: Alert; onNavigate: () => void } = $props();

  const SEVERITY_LABELS = { critical: "Critical", warning: "Warning", hint: "Hint" };
  const MORE_ACTIONS = [
    { title: "Postpone 1 day", run: () => postponeAlert(alert, 86_400) },
    { title: "Postpone 1 week", run: () => postponeAlert(alert, 7 * 86_400) },
    { title: "Dismiss forever", danger: true, run: () => dismissAlertForever(alert) },
  ];

  const cause = $derived(alert.CausedBy ? alerts.all.find((other) => other.Id === alert.CausedBy) : undefined);
  const view = $derived(alertView(alert));
  const serverUrl = $derived(needsOtherNode(alert) ? `<address of node ${alert.Node}>` : apiUrl("").href.replace(/\/$/, ""));
  const origin = $derived([alert.Node && `Node ${alert.Node}`, alert.Database, `since ${formatTime(alert.Since)}`].filter(Boolean));
</script>

<article aria-label={alert.Name} data-severity={alert.Severity}>
  <h3>
    {alert.Name}
    <span class={["tag", { error: alert.Severity === "critical", warning: alert.Severity === "warning" }]}>
      {SEVERITY_LABELS[alert.Severity]}
    </span>
  </h3>
  <p class="muted small">{origin.join(" · ")}{cause ? ` · caused by ${cause.Name}` : ""}</p>
  <p>{alert.Text}</p>
  {#if alert.Examples?.length}
    <details>
      <summary>{pluralize(alert.Examples.length, "example")}</summary>
      {#each alert.Examples as example, i (i)}<p class="small">
          {#if alert.Name !== "SlowQuery"}<code>{example.Key}</code>{/if}
          {example.Text}
        </p>{/each}
    </details>
  {/if}
  <p>
    <b>Cure:</b>
    {#each alert.Cure.split("`") as part, i (i)}{#if i % 2}<code>{part.replace(/\bURL\b/, serverUrl)}</code>{:else}{part}{/if}{/each}
  </p>
  {#if view}<p><a class="button" href={view.href} onclick={onNavigate}>Open {view.title}</a></p>{/if}
  <div class="actions">
    {#if alert.Dismissed || alert.PostponedUntil}
      <p class="muted small">{alert.PostponedUntil ? `Postponed until ${formatTime(alert.PostponedUntil)}` : "Dismissed"}</p>
      {#if maySilence(alert)}<button class="button" onclick={() => restoreAlert(alert)}>Show again</button>{/if}
    {:else if maySilence(alert)}
      <button class="button" title="Hide it for all users until it occurs again" onclick={() => dismissAlert(alert)}>Dismiss</button>
      <button class="button" onclick={() => postponeAlert(alert, 3600)}>Postpone 1 h</button>
      <MoreMenu label="More actions for {alert.Name}" items={MORE_ACTIONS} />
    {/if}
    <a href={manualLink(`reference/alerts.md#${alert.Name.toLowerCase()}`)} onclick={onNavigate}>Manual</a>
  </div>
</article>

<style>
  article {
    display: grid;
    gap: 6px;
    padding: 10px 12px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    overflow-wrap: anywhere;
  }
  [data-severity="warning"] {
    border-color: var(--warning);
  }
  [data-severity="critical"] {
    border-color: var(--error);
  }
  h3,
  .actions {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 6px;
    margin: 0;
  }
  .tag,
  .actions a {
    margin-left: auto;
  }
  .actions p {
    width: 100%;
  }
</style>
