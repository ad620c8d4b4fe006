<!-- The settings and status of an external replication, a hub or a sink. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { may } from "../../lib/session.svelte";
  import type { Connection } from "../connections/connections";
  import type { Draft } from "../tasks/draft.svelte";
  import Facts from "../tasks/Facts.svelte";
  import Frame from "../tasks/Frame.svelte";
  import Span from "../tasks/Span.svelte";
  import Stack from "../tasks/Stack.svelte";

  import Accesses from "./Accesses.svelte";
  import Paths from "./Paths.svelte";
  import { modeOf, MODES } from "./replication";
  import SinkCertificate from "./SinkCertificate.svelte";
  import Sinks from "./Sinks.svelte";

  let props: { draft: Draft } = $props();

  const PREVENT = "PreventSinkToHubDeletions";

  const draft = untrack(() => props.draft);
  const isHub = draft.kind === "PullReplicationAsHub";
  const isSink = draft.kind === "PullReplicationAsSink";

  const d = $derived(draft.now);
  const { toHub, name: mode } = $derived(modeOf(d.Mode));

  // Clients copy the database name of the connection string into the definition, so keep the two in
  // sync.
  function connected(c: Connection) {
    if (d.Database) d.Database = c.Database;
  }
</script>

{#snippet direction()}
  <label class="field short">
    <span>Direction</span>
    <select class="input" bind:value={() => mode, (chosen) => (d.Mode = chosen)}>
      {#each Object.entries(MODES) as [value, title] (value)}<option {value}>{title}</option>{/each}
    </select>
  </label>
{/snippet}

{#snippet delay()}
  <Span label="Delay" empty="None" bind:value={d.DelayReplicationFor} />
  <p class="soft small">Changes wait this long before they are sent, which leaves time to stop a mistake.</p>
{/snippet}

<Frame
  {draft}
  tabs={{ settings: "Settings" }}
  savedTabs={{ status: "Status", ...(isHub && may("admin") && { accesses: "Accesses" }) }}
  chosen={connected}
>
  {#snippet panel(tab, row)}
    {#if tab === "settings"}
      <Stack form>
        {#if isHub}
          <section class="card">
            <p class="soft">
              Sinks connect to a hub, so only this cluster needs an open port. Save the hub, then give each sink an access.
            </p>
            {@render direction()}
            <label class="check">
              <input type="checkbox" checked={d.WithFiltering} onchange={(e) => (d.WithFiltering = e.currentTarget.checked)} />
              Accept only sinks that have an access with paths
            </label>
            {#if toHub}
              <label class="check">
                <input
                  type="checkbox"
                  checked={d.PreventDeletionsMode === PREVENT}
                  onchange={(e) => (d.PreventDeletionsMode = e.currentTarget.checked ? PREVENT : "None")}
                />
                Keep documents that a sink deletes
              </label>
            {/if}
          </section>
          <section class="card">{@render delay()}</section>
        {:else if isSink}
          <section class="card">
            <p class="soft">A sink connects to the hub in the database of its connection string. This cluster needs no open port.</p>
            <label class="field short">
              <span>Name of the hub</span>
              <input
                class="input"
                form="task"
                required
                autocomplete="off"
                bind:value={() => d.HubName ?? d.HubDefinitionName ?? "", (name) => (d.HubName = name)}
              />
            </label>
            {@render direction()}
          </section>
          <section class="card"><SinkCertificate bind:sink={draft.now} /></section>
          <section class="card">
            <Paths bind:of={draft.now} {mode} />
            <p class="soft small">Without paths, the sink takes all that the hub allows.</p>
          </section>
        {:else}
          <section class="card">
            <p class="soft">
              Sends every change of this database to the one in the connection string. For both ways, create the same task there too.
            </p>
            {@render delay()}
          </section>
        {/if}
      </Stack>
    {:else if tab === "status" && row}
      <Stack>
        {#if isHub}<Sinks hub={draft.id} />
        {:else}<section class="card"><Facts of={{ ...row.task, ...row.task.Details }} now={Date.now()} /></section>{/if}
      </Stack>
    {:else if tab === "accesses"}<Stack><Accesses hub={draft.saved} /></Stack>{/if}
  {/snippet}
</Frame>

<style>
  .short {
    max-width: 260px;
  }
</style>
