<!-- Opens the editor for the analyzer named in the URL, or for a new one. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { link, place } from "../../lib/router.svelte";
  import { analyzersOf, sameName } from "./analyzers";
  import Editing from "./Editing.svelte";

  const name = $derived(place.query.name ?? "");
  const loading = $derived((void name, analyzersOf(place.database)));
</script>

{#await loading then all}
  {@const analyzer = all.find((a) => sameName(a.Name, name))}
  {#if name && !analyzer}
    <p class="body">There is no analyzer “{name}”. <a href={link("analyzers")}>Go to analyzers</a></p>
  {:else}
    {#key all}<Editing {analyzer} {all} />{/key}
  {/if}
{:catch e}
  <Problem error={e} />
{/await}
