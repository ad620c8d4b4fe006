<!--
  Loads the subscription named in the URL into the editor. Without a name, it starts a new one.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Problem from "../../components/Problem.svelte";
  import { get } from "../../lib/api";
  import { place } from "../../lib/router.svelte";
  import Editing from "./Editing.svelte";
  import Missing from "./Missing.svelte";
  import { isMissing, route, type Definition } from "./subscriptions";

  const name = $derived(place.query.name ?? "");

  // The load is untracked, because loading again would discard the user's input.
  const load = () => untrack(() => get<Definition>(route("state"), { query: { name } }));
</script>

{#key name}
  {#if name}
    {#await load() then saved}
      <Editing {saved} />
    {:catch e}
      {#if isMissing(e)}<Missing {name} />{:else}<Problem error={e} />{/if}
    {/await}
  {:else}<Editing />{/if}
{/key}
