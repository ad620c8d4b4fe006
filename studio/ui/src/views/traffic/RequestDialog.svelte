<!-- A dialog with all details of one request. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { formatBytes, formatClock, formatDuration, formatTime } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import { isFailed, isMissing, isSlow, parametersOf, type Request } from "./requests";

  let { request: r, close }: { request: Request; close: () => void } = $props();

  const path = $derived(r.RequestUri.split("?")[0]);
  const parameters = $derived(parametersOf(r));
</script>

<Dialog title="{r.HttpMethod} {path}" width={720} {close}>
  <dl>
    <dt>Status</dt>
    <dd>
      <span class="tag" class:bad={isFailed(r)} class:warn={isMissing(r)} class:good={r.ResponseStatusCode < 400}>
        {r.ResponseStatusCode}
      </span>
    </dd>
    <dt>Time</dt>
    <dd>
      {formatTime(r.TimeStamp).slice(0, 10)}
      {formatClock(Date.parse(r.TimeStamp))}, took <b class:warn={isSlow(r)}>{formatDuration(r.ElapsedMilliseconds)}</b>
    </dd>
    <dt>Received</dt>
    <dd>{formatBytes(r.RequestSizeInBytes)}</dd>
    <dt>Sent</dt>
    <dd>{formatBytes(r.ResponseSizeInBytes)}</dd>
    <dt>Client</dt>
    <dd>{r.ClientIP}</dd>
    {#if r.DatabaseName}
      <dt>Database</dt>
      <dd><a href={link("documents", {}, r.DatabaseName)}>{r.DatabaseName}</a></dd>
    {/if}
    {#each parameters as [name, value], i (i)}
      <dt class="mono">{name}</dt>
      <dd class="mono">{value}</dd>
    {/each}
  </dl>
  {#if r.CustomInfo}
    <pre class="query">{r.CustomInfo}</pre>
    {#if r.DatabaseName}<p><a href={link("query", { q: r.CustomInfo }, r.DatabaseName)}>Open this query</a></p>{/if}
  {/if}
  {#if r.IsCut}<p class="warn">Truncated: only the beginning is shown.</p>{/if}
</Dialog>

<style>
  dl {
    display: grid;
    grid-template-columns: minmax(90px, auto) minmax(0, 1fr);
    gap: 5px 18px;
    max-height: 40vh;
    margin: 0;
    overflow: auto;
  }
  dt {
    color: var(--soft);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
  .query {
    max-height: 40vh;
    padding: 10px 12px;
    overflow: auto;
    border-radius: var(--radius);
    background: var(--page);
  }
</style>
