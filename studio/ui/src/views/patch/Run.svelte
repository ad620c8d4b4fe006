<!-- Asks for confirmation, then starts the patch on all documents that match its query. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { of, patch } from "../../lib/api";
  import { many } from "../../lib/format";
  import { object } from "../../lib/json";
  import { done, finished, problem } from "../../lib/notices.svelte";
  import { place } from "../../lib/router.svelte";
  import { asked } from "../../lib/rql";
  import type { Trial } from "./patch";

  let {
    found,
    text,
    parameters,
    begun,
    close,
  }: { found: Trial; text: string; parameters: string; begun: (operation: number) => void; close: () => void } = $props();

  let pace = $state<number | null>(null); // in documents per second

  async function run() {
    const { database } = place;
    const { OperationId } = await patch(of(database, "queries"), {
      query: { maxOpsPerSec: pace },
      body: object([["Query", asked(text, parameters)]]),
    });
    begun(OperationId);
    finished(database, OperationId).then(
      ({ Total }) => done(`Patched ${many(Total, "document")}.`),
      (e) => problem(e, "Patch"),
    );
  }
</script>

<Confirm title="Apply the patch?" act="Patch {many(found.total, 'document')}" yes={run} {close}>
  <p>
    The query matches <b>{many(found.total, "document")}</b>. Documents are patched in batches. If you cancel the operation, those that are
    already patched stay patched.
  </p>
  {#if found.isStale}<p class="warn">The index is stale, so more than {many(found.total, "document")} may match.</p>{/if}
  <label class="field">
    <span>Max documents per second</span>
    <input class="input" type="number" min="1" placeholder="no limit" bind:value={pace} />
  </label>
</Confirm>
