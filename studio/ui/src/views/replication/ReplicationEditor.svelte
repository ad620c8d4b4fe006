<!-- The settings and status of an external replication, a hub or a sink. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { may } from "../../lib/session.svelte";
  import type { Connection } from "../connections/connections";
  import type { Draft } from "../tasks/draft.svelte";
  import TaskDetails from "../tasks/TaskDetails.svelte";
  import TaskLayout from "../tasks/TaskLayout.svelte";
  import TimeSpanInput from "../tasks/TimeSpanInput.svelte";
  import CardStack from "../tasks/CardStack.svelte";

  import Accesses from "./Accesses.svelte";
  import AllowedPaths from "./AllowedPaths.svelte";
  import { parseMode, MODES } from "./replication";
  import SinkCertificate from "./SinkCertificate.svelte";
  import Sinks from "./Sinks.svelte";

  let props: { draft: Draft } = $props();

  const PREVENT_DELETIONS = "PreventSinkToHubDeletions";

  const draft = untrack(() => props.draft);
  const isHub = draft.kind === "PullReplicationAsHub";
  const isSink = draft.kind === "PullReplicationAsSink";

  const definition = $derived(draft.current);
  const { toHub, name: mode } = $derived(parseMode(definition.Mode));

  // A definition that a client library has saved may have a property Database, which is a copy of
  // the database name in its connection string. If so, the copy must follow when the user selects
  // another connection string.
  function onConnectionSelected(c: Connection) {
    if (definition.Database) definition.Database = c.Database;
  }
</script>

{#snippet direction()}
  <label class="field narrow">
    <span>Direction</span>
    <select class="input" bind:value={() => mode, (selected) => (definition.Mode = selected)}>
      {#each Object.entries(MODES) as [value, title] (value)}<option {value}>{title}</option>{/each}
    </select>
  </label>
{/snippet}

{#snippet delay()}
  <TimeSpanInput label="Delay" placeholder="None" bind:value={definition.DelayReplicationFor} />
  <p class="muted small">Changes wait this long before they are sent, which leaves time to stop a mistake.</p>
{/snippet}

<TaskLayout
  {draft}
  tabs={{ settings: "Settings" }}
  savedTabs={{ status: "Status", ...(isHub && may("admin") && { accesses: "Accesses" }) }}
  {onConnectionSelected}
>
  {#snippet panel(tab, row)}
    {#if tab === "settings"}
      <CardStack form>
        {#if isHub}
          <section class="card">
            <p class="muted">
              Sinks connect to a hub, so only this cluster needs an open port. Save the hub, then give each sink an access.
            </p>
            {@render direction()}
            <label class="checkbox-label">
              <input
                type="checkbox"
                checked={definition.WithFiltering}
                onchange={(e) => (definition.WithFiltering = e.currentTarget.checked)}
              />
              Accept only sinks that have an access with paths
            </label>
            {#if toHub}
              <label class="checkbox-label">
                <input
                  type="checkbox"
                  checked={definition.PreventDeletionsMode === PREVENT_DELETIONS}
                  onchange={(e) => (definition.PreventDeletionsMode = e.currentTarget.checked ? PREVENT_DELETIONS : "None")}
                />
                Keep documents that a sink deletes
              </label>
            {/if}
          </section>
          <section class="card">{@render delay()}</section>
        {:else if isSink}
          <section class="card">
            <p class="muted">A sink connects to the hub in the database of its connection string. This cluster needs no open port.</p>
            <label class="field narrow">
              <span>Name of the hub</span>
              <input
                class="input"
                form="task"
                required
                autocomplete="off"
                bind:value={() => definition.HubName ?? definition.HubDefinitionName ?? "", (name) => (definition.HubName = name)}
              />
            </label>
            {@render direction()}
          </section>
          <section class="card"><SinkCertificate bind:sink={draft.current} /></section>
          <section class="card">
            <AllowedPaths bind:definition={draft.current} {mode} />
            <p class="muted small">Without paths, the sink takes all that the hub allows.</p>
          </section>
        {:else}
          <section class="card">
            <p class="muted">
              Sends every change of this database to the one in the connection string. For both ways, create the same task there too.
            </p>
            {@render delay()}
          </section>
        {/if}
      </CardStack>
    {:else if tab === "status" && row}
      <CardStack>
        {#if isHub}<Sinks hubId={draft.id} />
        {:else}<section class="card"><TaskDetails status={{ ...row.task, ...row.task.Details }} now={Date.now()} /></section>{/if}
      </CardStack>
    {:else if tab === "accesses"}<CardStack><Accesses hub={draft.saved} /></CardStack>{/if}
  {/snippet}
</TaskLayout>

<style>
  .narrow {
    max-width: 260px;
  }
</style>
