<!-- What the user must know before confirming a patch or a delete by query, besides the count. -->
<script lang="ts">
  import { pluralize } from "../../lib/format";
  import type { Matches } from "./hints";
  import Hints from "./Hints.svelte";

  let { matches, useQuery }: { matches: Matches; useQuery?: (query: string) => void } = $props();
</script>

{#if matches.isStale}<p class="warning">The index is stale, so more than {pluralize(matches.total, "document")} may match.</p>{/if}
{#if matches.hints.length}<Hints hints={matches.hints} {useQuery} />{/if}
{#if matches.refusedKinds.length}
  <p class="error">The setting Query.FailOnHints refuses a query with the hint {matches.refusedKinds.join(" or ")}.</p>
{/if}
