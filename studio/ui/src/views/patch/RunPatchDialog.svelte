<!-- Asks for confirmation, then starts the patch on all documents that match its query. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { databasePath, patch } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { rawObject } from "../../lib/json";
  import { notifySuccess, waitForOperation, notifyError } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { queryRequestBody } from "../../lib/rql";
  import MatchNotes from "../query/MatchNotes.svelte";
  import type { PatchTest } from "./patch";

  // text is the patch, and parameters holds its query parameters as JSON. onStart receives the ID
  // of the operation that the server has started, and useQuery a query that a hint proposes.
  let {
    testResult,
    text,
    parameters,
    onStart,
    useQuery,
    close,
  }: {
    testResult: PatchTest;
    text: string;
    parameters: string;
    onStart: (operation: number) => void;
    useQuery: (query: string) => void;
    close: () => void;
  } = $props();

  let rateLimit = $state<number | null>(null); // in documents per second

  async function run() {
    const { database } = currentRoute;
    const { OperationId } = await patch(databasePath(database, "queries"), {
      query: { maxOpsPerSec: rateLimit },
      body: rawObject([["Query", queryRequestBody(text, parameters)]]),
    });
    onStart(OperationId);
    waitForOperation(database, OperationId).then(
      ({ Total }) => notifySuccess(`Patched ${pluralize(Total, "document")}.`),
      (e) => notifyError(e, "Patch"),
    );
  }
</script>

<Confirm
  title="Apply the patch?"
  confirmLabel="Patch {pluralize(testResult.total, 'document')}"
  ready={testResult.refusedKinds.length === 0}
  onConfirm={run}
  {close}
>
  <p>
    The query matches <b>{pluralize(testResult.total, "document")}</b>. Documents are patched in batches. If you cancel the operation, those
    that are already patched stay patched.
  </p>
  <MatchNotes matches={testResult} {useQuery} />
  <label class="field">
    <span>Max documents per second</span>
    <input class="input" type="number" min="1" placeholder="no limit" bind:value={rateLimit} />
  </label>
</Confirm>
