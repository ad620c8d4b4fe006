<!-- A dialog with all details of one request. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { formatBytes, formatClock, formatDuration, formatTime } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import { isFailed, isNotFound, isSlow, urlParameters, type TrafficRequest } from "./requests";

  let { request, close }: { request: TrafficRequest; close: () => void } = $props();

  const path = $derived(request.RequestUri.split("?")[0]);
  const parameters = $derived(urlParameters(request));
</script>

<Dialog title="{request.HttpMethod} {path}" width={720} {close}>
  <dl>
    <dt>Status</dt>
    <dd>
      <span class={["tag", { error: isFailed(request), warning: isNotFound(request), success: request.ResponseStatusCode < 400 }]}>
        {request.ResponseStatusCode}
      </span>
    </dd>
    <dt>Time</dt>
    <dd>
      {formatTime(request.TimeStamp).slice(0, 10)}
      {formatClock(Date.parse(request.TimeStamp))}, took
      <b class={{ warning: isSlow(request) }}>{formatDuration(request.ElapsedMilliseconds)}</b>
    </dd>
    <dt>Received</dt>
    <dd>{formatBytes(request.RequestSizeInBytes)}</dd>
    <dt>Sent</dt>
    <dd>{formatBytes(request.ResponseSizeInBytes)}</dd>
    <dt>Client</dt>
    <dd>{request.ClientIP}</dd>
    {#if request.DatabaseName}
      <dt>Database</dt>
      <dd><a href={link("documents", {}, request.DatabaseName)}>{request.DatabaseName}</a></dd>
    {/if}
    {#each parameters as [name, value], i (i)}
      <dt class="mono">{name}</dt>
      <dd class="mono">{value}</dd>
    {/each}
  </dl>
  {#if request.CustomInfo}
    <pre class="query">{request.CustomInfo}</pre>
    {#if request.DatabaseName}<p><a href={link("query", { q: request.CustomInfo }, request.DatabaseName)}>Open this query</a></p>{/if}
  {/if}
  {#if request.IsCut}<p class="warning">Truncated: only the beginning is shown.</p>{/if}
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
    color: var(--muted);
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
    background: var(--page-bg);
  }
</style>
