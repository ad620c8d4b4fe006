<!-- Shows an existing or a new document. Each document gets its own editor instance. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Editing from "./Editing.svelte";
  import New from "./New.svelte";

  const { id = "", new: collection = "", like = "" } = $derived(place.query);
</script>

{#key `${id}\n${collection}\n${like}`}
  {#if id && (!collection || !may("write"))}
    <Editing {id} />
  {:else if may("write")}
    <New collection={collection || "@empty"} {like} {id} />
  {:else}
    <Problem error="Creating a document requires read-write access to {place.database}. Ask an operator for access." />
  {/if}
{/key}
