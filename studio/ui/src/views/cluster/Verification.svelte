<!-- Compares the replicas of a database, lists their differences, and repairs them. -->
<script lang="ts">
  import { onMount } from "svelte";

  import Confirm from "../../components/Confirm.svelte";
  import OperationStatus from "../../components/OperationStatus.svelte";
  import { databasePath, get, post } from "../../lib/api";
  import { formatAgo, formatCount, pluralize } from "../../lib/format";
  import { isRunning, notifyError, operations, waitForOperation } from "../../lib/notifications.svelte";

  interface Report {
    EndedAt: string;
    Nodes: string[];
    Documents: number;
    Different: number;
    Repaired: number;
    Differences?: { Id: string; Part: string; Status: string; Note?: string; Replicas: Record<string, string> }[];
  }

  const ROWS_MAX = 100;

  let { database }: { database: string } = $props();
  let report = $state<Report | null>(null);
  let confirming = $state(false);

  const path = $derived(databasePath(database, "admin/verify"));
  const running = $derived(operations.list.find((o) => o.database === database && o.Kind === "VerifyReplicas" && isRunning(o)));

  onMount(async () => {
    report = (await get(path).catch(() => undefined))?.Last ?? null;
  });

  async function compare(repair: boolean) {
    try {
      const { OperationId } = await post(path, { query: { repair } });
      report = await waitForOperation(database, OperationId);
    } catch (e) {
      notifyError(e, "Comparison of the replicas");
    }
  }
</script>

<section class="card scroll-x" aria-label="Comparison">
  <h2>Comparison</h2>
  {#if running}<OperationStatus operation={running} />
  {:else}
    <p>
      {#if report}
        {pluralize(report.Documents, "document")} on {report.Nodes.join(", ")}, compared {formatAgo(report.EndedAt)}:
        {#if report.Different}<span class="tag warning">{pluralize(report.Different, "difference")}</span>
        {:else}<span class="tag success">Equal</span>{/if}
        {#if report.Repaired}<span class="tag">{formatCount(report.Repaired)} repaired</span>{/if}
      {:else}The replicas haven't been compared yet.{/if}
    </p>
    <button class="button" onclick={() => compare(false)}>Compare now</button>
    {#if report?.Different}<button class="button primary" onclick={() => (confirming = true)}>Repair</button>{/if}
  {/if}
  {#if report?.Differences?.length}
    <table class="data-table" aria-label="Differences">
      <thead>
        <tr>
          <th>ID</th><th>Part</th>
          {#each report.Nodes as tag (tag)}<th>Node {tag}</th>{/each}
          <th>Status</th>
        </tr>
      </thead>
      <tbody>
        {#each report.Differences.slice(0, ROWS_MAX) as d (d.Part + d.Id)}
          <tr>
            <td>{d.Id}</td><td>{d.Part}</td>
            {#each report.Nodes as tag (tag)}<td>{d.Replicas[tag]}</td>{/each}
            <td>{d.Status}{d.Note ? `: ${d.Note}` : ""}</td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#if report.Differences.length > ROWS_MAX}
      <p class="muted">These are the first {ROWS_MAX}. <code>rookery database verify</code> lists more.</p>
    {/if}
  {/if}
</section>
{#if confirming}
  <Confirm title="Repair the replicas?" confirmLabel="Repair" onConfirm={async () => void compare(true)} close={() => (confirming = false)}>
    <p>Documents that lose are kept as revisions. Whatever only some replicas have is copied to the others.</p>
  </Confirm>
{/if}
