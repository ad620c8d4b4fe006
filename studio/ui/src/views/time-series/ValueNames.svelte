<!--
  Edits the named values of one time series. Each entry of a time series holds one or more numbers,
  and the names, such as Latitude and Longitude, label these numbers by position.
-->
<script lang="ts">
  import { may } from "../../lib/session.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import { NAMES_MAX, type NamedValues } from "./policies";

  let { namedValues = $bindable(), error, remove }: { namedValues: NamedValues; error: string; remove: () => void } = $props();

  const id = $props.id();
  const NON_BLANK = ".*\\S.*";
</script>

<section class="card" aria-label="Names of {namedValues.series || 'a new time series'}">
  <div>
    <label class="field">
      <span>Collection</span><input class="input" list={id} required pattern={NON_BLANK} bind:value={namedValues.collection} />
    </label>
    <datalist {id}>
      {#each Object.keys(currentDatabase.collections).filter((name) => name[0] !== "@") as name (name)}<option value={name}></option>{/each}
    </datalist>
    <label class="field">
      <span>Time series</span><input class="input" required pattern={NON_BLANK} bind:value={namedValues.series} />
    </label>
    {#each namedValues.values as _, i (i)}
      <label class="field">
        <span>Value {i + 1}</span><input class="input" required pattern={NON_BLANK} bind:value={namedValues.values[i]} />
      </label>
    {/each}
  </div>
  {#if error}<p class="error" role="alert">{error}</p>{/if}
  {#if may("admin")}
    <div>
      <button type="button" class="button" disabled={namedValues.values.length >= NAMES_MAX} onclick={() => namedValues.values.push("")}>
        Add value
      </button>
      {#if namedValues.values.length > 1}<button type="button" class="button" onclick={() => namedValues.values.pop()}>
          Remove last value
        </button>{/if}
      <button type="button" class="button ghost danger" onclick={remove}>Remove names</button>
    </div>
  {/if}
</section>

<style>
  section {
    display: grid;
    gap: 10px;
    padding: 12px;
  }
  div {
    display: flex;
    flex-wrap: wrap;
    gap: 8px;
  }
  input {
    width: 150px;
  }
  .danger {
    margin-left: auto;
  }
</style>
