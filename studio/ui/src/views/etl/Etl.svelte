<!-- The view of an ETL task. -->
<script lang="ts">
  import { get } from "../../lib/api";
  import { exampleCollection } from "../subscriptions/draft";
  import { route } from "../tasks/draft.svelte";
  import Open from "../tasks/Open.svelte";
  import Editing from "./Editing.svelte";
  import { freshEtl } from "./etl";

  const fresh = async (kind: string) => freshEtl(kind, exampleCollection((await get(route("collections/stats"))).Collections));
</script>

<Open {fresh}>
  {#snippet editor(draft)}<Editing {draft} />{/snippet}
</Open>
