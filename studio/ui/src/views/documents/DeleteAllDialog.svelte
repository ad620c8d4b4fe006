<!-- Confirms the deletion of a collection, with the count and the hints from a dry run. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { databasePath, del, errorMessage, isAborted } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import type { Matches } from "../query/hints";
  import MatchNotes from "../query/MatchNotes.svelte";
  import { documentsQuery } from "./table";

  let { db, collection, onConfirm, close }: { db: string; collection: string; onConfirm: () => unknown; close: () => void } = $props();

  let matches = $state.raw<Matches | null>(null);
  let failure = $state("");

  $effect(() => {
    const controller = new AbortController();
    del(databasePath(db, "queries/test"), { body: { Query: documentsQuery(collection) }, signal: controller.signal }).then(
      ({ TotalResults, IsStale, Hints = [], RefusedKinds = [] }) =>
        (matches = { total: TotalResults, isStale: IsStale, hints: Hints, refusedKinds: RefusedKinds }),
      (e) => (failure = isAborted(e) ? "" : errorMessage(e)),
    );
    return () => controller.abort();
  });
</script>

<Confirm
  title="Delete all documents in {collection}?"
  confirmLabel={matches ? `Delete ${pluralize(matches.total, "document")}` : "Delete"}
  confirmText={collection}
  ready={matches?.refusedKinds.length === 0}
  {onConfirm}
  {close}
>
  {#if matches}
    <p>This deletes <b>{pluralize(matches.total, "document")}</b>.</p>
    <MatchNotes {matches} />
  {:else if failure}
    <p class="error" role="alert">{failure}</p>
  {:else}
    <p class="muted">Counting the documents…</p>
  {/if}
</Confirm>
