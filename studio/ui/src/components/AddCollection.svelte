<!-- An input for the name of a collection. The collection does not need to have documents yet. -->
<script lang="ts">
  import { currentDatabase } from "../lib/state.svelte";

  // existing holds the collections that the parent already lists, which cannot be added again.
  let { existing, add }: { existing: string[]; add: (collection: string) => void } = $props();

  const id = $props.id();
  let inputText = $state("");

  // The suggestions omit system collections such as @hilo, whose names start with "@".
  const collections = $derived(Object.keys(currentDatabase.collections).filter((name) => name[0] !== "@"));
  const findName = (names: string[], name: string) => names.find((n) => n.toLowerCase() === name.toLowerCase());
  // Collection names are case-insensitive, so name takes the spelling that the database already
  // uses.
  const name = $derived(findName(collections, inputText.trim()) ?? inputText.trim());
  const isDuplicate = $derived(findName(existing, name) !== undefined);

  function submit() {
    if (!name || isDuplicate) return;
    add(name);
    inputText = "";
  }
</script>

<div>
  <input
    class="input"
    list={id}
    placeholder="Collection"
    aria-label="Collection to add"
    bind:value={inputText}
    onkeydown={(event) => event.key === "Enter" && (event.preventDefault(), submit())}
  />
  <datalist {id}>
    {#each collections.filter((n) => !findName(existing, n)) as n (n)}<option value={n}></option>{/each}
  </datalist>
  <button type="button" class="button" disabled={!name || isDuplicate} onclick={submit}>Add collection</button>
  {#if isDuplicate}<span class="muted" role="status">{name} is already listed.</span>{/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px;
  }
</style>
