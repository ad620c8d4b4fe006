<!--
  Edits the policies for the time series of one collection: how long raw entries are kept, and the
  rollups, each of which aggregates the entries per interval into another time series.
-->
<script lang="ts">
  import Trash from "@lucide/svelte/icons/trash-2";

  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { may } from "../../lib/session.svelte";
  import PeriodInput from "./PeriodInput.svelte";
  import { nextRollup, type Collection } from "./policies";

  // error is the reason why the server rejected these policies, or "". remove removes all policies
  // of the collection from the form.
  let { collection = $bindable(), error, remove }: { collection: Collection; error: string; remove: () => void } = $props();

  const scrollIntoView = (message: HTMLElement) => message.scrollIntoView({ block: "nearest" });
</script>

<section class="card flush" aria-label="Policies of {collection.name}">
  <header>
    <h3>{collection.name}</h3>
    <label class="checkbox-label"><input type="checkbox" bind:checked={collection.enabled} /> Enabled</label>
    {#if may("admin")}<button type="button" class="button ghost danger" aria-label="Remove {collection.name}" onclick={remove}>
        Remove
      </button>{/if}
  </header>
  <HorizontalScroll>
    <table class="data-table">
      <thead><tr><th>Policy</th><th>Interval</th><th>Retention</th><th><span class="visually-hidden">Remove</span></th></tr></thead>
      <tbody>
        <tr>
          <td>Raw entries</td>
          <td class="muted">–</td>
          <td><PeriodInput label="Retention of raw entries" allowForever bind:period={collection.retention} /></td>
          <td></td>
        </tr>
        {#each collection.rollups as rollup, i (rollup)}
          {const name = $derived(rollup.name || `rollup ${i + 1}`)}
          <tr>
            <td><input class="input name" required aria-label="Name of rollup {i + 1}" bind:value={rollup.name} /></td>
            <td><PeriodInput label="Interval of {name}" bind:period={rollup.interval} /></td>
            <td><PeriodInput label="Retention of {name}" allowForever bind:period={rollup.retention} /></td>
            <td class="row-actions">
              {#if may("admin")}
                <button type="button" class="button ghost icon" aria-label="Remove {name}" onclick={() => collection.rollups.splice(i, 1)}>
                  <Trash size={14} />
                </button>
              {/if}
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  </HorizontalScroll>
  {#if error}<p class="error" role="alert" {@attach scrollIntoView}>{error}</p>{/if}
  {#if may("admin")}
    <footer>
      <button type="button" class="button" onclick={() => collection.rollups.push(nextRollup(collection))}>Add rollup</button>
    </footer>
  {/if}
</section>

<style>
  header {
    display: flex;
    align-items: center;
    gap: 12px;
    min-height: 42px;
    padding: 6px 6px 0 12px;
  }
  h3 {
    margin-right: auto;
    overflow-wrap: anywhere;
  }
  th {
    width: 32%;
  }
  .name {
    width: 140px;
  }
  p,
  footer {
    padding: 8px 12px;
  }
  p {
    background: var(--error-bg);
    overflow-wrap: anywhere;
  }
</style>
