<!--
  The dialog that restores from a chosen point: either the whole database as a new one, or some
  documents into an existing database.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Dialog from "../../components/Dialog.svelte";
  import OperationStatus from "../../components/OperationStatus.svelte";
  import { errorMessage } from "../../lib/api";
  import { isRunning, operations } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { isOpen, server } from "../../lib/state.svelte";
  import RadioOption from "./RadioOption.svelte";
  import type { ResolvedPoint, Lane } from "./points";
  import RestoreDatabase from "./RestoreDatabase.svelte";
  import RestoreDocuments from "./RestoreDocuments.svelte";
  import type { RestorePlan, StartedRestore } from "./restore";

  // lane holds the restore points of one database in one target, and choice is the chosen point.
  let { lane, choice, close }: { lane: Lane; choice: ResolvedPoint; close: () => void } = $props();

  let scope = $state<"database" | "collection" | "document">("database");
  let plan = $state.raw<RestorePlan>(); // what the submit button does; set by the child component
  let started = $state.raw<StartedRestore>(); // set once the server has accepted the restore
  let outcome = $state.raw<{ text: string; notes: string[] }>(); // set once the restore succeeds
  let failure = $state("");
  let busy = $state(false);

  const source = untrack(() => ({ ...lane.source, ...choice.request }));
  // Documents can only be restored into a database that is serving requests.
  const hasDatabases = $derived(server.databases?.some(isOpen));
  const operation = $derived(operations.list.find((o) => o.database === "" && o.Id === started?.operationId && isRunning(o)));

  async function submit() {
    if (busy || !plan?.ready) return;
    busy = true;
    failure = "";
    try {
      started = await plan.start();
      outcome = await started?.completion;
    } catch (e) {
      failure = errorMessage(e);
      started = undefined;
    }
    busy = false;
  }
</script>

<Dialog title="Restore {lane.database} to {choice.title}" width={scope === "document" && !started ? 920 : 600} {close} {submit}>
  <!-- The form is hidden, not removed, so that the user's input survives a failure. -->
  <div class="form" hidden={!!started}>
    <p class={choice.warn ? "warning" : "muted"}>{choice.text}</p>
    {#if hasDatabases}
      <div class="options" role="radiogroup" aria-label="What to restore">
        <RadioOption name="what" value="database" bind:group={scope} title="Whole database">
          As a new database, with indexes, identities and tasks
        </RadioOption>
        <RadioOption name="what" value="collection" bind:group={scope} title="One collection">Into a database that exists</RadioOption>
        <RadioOption name="what" value="document" bind:group={scope} title="One document">You see both versions first</RadioOption>
      </div>
    {/if}
    {#if scope === "database"}<RestoreDatabase {source} originalName={lane.database} point={choice} bind:plan />
    {:else}
      {#key scope}<RestoreDocuments {source} originalName={currentRoute.database || lane.database} {scope} bind:plan />{/key}
    {/if}
  </div>
  {#if outcome}
    <div role="status">
      <p class="success"><b>{outcome.text}</b></p>
      {#each outcome.notes as note}<p>{note}</p>{/each}
    </div>
  {:else if started}
    {#if operation}<OperationStatus {operation} />{:else}<p class="muted">Restoring…</p>{/if}
    <p class="muted">The restore continues if you close this dialog.</p>
  {/if}
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>{started ? "Close" : "Cancel"}</button>
    {#if outcome && started}<a class="button primary" href={started.resultLink.to} onclick={close}>{started.resultLink.text}</a>
    {:else if !started}<button type="submit" class="button primary" disabled={busy || !plan?.ready}>
        {busy ? "Checking…" : plan?.submitLabel}
      </button>{/if}
  {/snippet}
</Dialog>

<style>
  .form:not([hidden]),
  .options,
  [role="status"] {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 14px;
  }
  .options,
  [role="status"] {
    gap: 6px;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
