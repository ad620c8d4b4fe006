<!-- An input for the name of a collection. The collection does not need to have documents yet. -->
<script lang="ts">
  import { current } from "../lib/state.svelte";

  let { taken, add }: { taken: string[]; add: (collection: string) => void } = $props();

  const id = $props.id();
  let typed = $state("");

  const known = $derived(Object.keys(current.collections).filter((name) => name[0] !== "@"));
  const among = (names: string[], name: string) => names.find((n) => n.toLowerCase() === name.toLowerCase());
  const name = $derived(among(known, typed.trim()) ?? typed.trim());
  const twice = $derived(among(taken, name) !== undefined);

  function submit() {
    if (!name || twice) return;
    add(name);
    typed = "";
  }
</script>

<div>
  <input
    class="input"
    list={id}
    placeholder="Collection"
    aria-label="Collection to add"
    bind:value={typed}
    onkeydown={(event) => event.key === "Enter" && (event.preventDefault(), submit())}
  />
  <datalist {id}>
    {#each known.filter((n) => !among(taken, n)) as n (n)}<option value={n}></option>{/each}
  </datalist>
  <button type="button" class="button" disabled={!name || twice} onclick={submit}>Add collection</button>
  {#if twice}<span class="soft" role="status">{name} is already listed.</span>{/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px;
  }
</style>
