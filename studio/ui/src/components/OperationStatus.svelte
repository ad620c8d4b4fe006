<!-- A long-running operation: its progress with a Cancel button, or its outcome. -->
<script lang="ts">
  import { formatAgo } from "../lib/format";
  import { cancelOperation, isRunning, type Operation } from "../lib/notifications.svelte";
  import { operationProgress, statusText, operationTitle, elapsedText } from "../lib/operations";
  import { may } from "../lib/session.svelte";

  let { operation: o }: { operation: Operation } = $props();
</script>

<article aria-label={operationTitle(o)}>
  <h3>
    {operationTitle(o)}{#if o.Description !== o.database}
      <span class="soft">{o.Description}</span>{/if}
  </h3>
  {#if isRunning(o)}
    <progress value={operationProgress(o)} max="1" aria-label="Progress of {operationTitle(o)}"></progress>
  {/if}
  <p class="small" class:bad={o.State.Status === "Faulted"}>{statusText(o)}</p>
  {#if isRunning(o)}
    <p class="soft small">
      Running for {elapsedText(o)}
      {#if may("write", o.database)}<button class="button" disabled={o.Killed} onclick={() => cancelOperation(o)}>
          {o.Killed ? "Canceling…" : "Cancel"}
        </button>{/if}
    </p>
  {:else}
    <p class="soft small">Took {elapsedText(o)}, started {formatAgo(o.StartTime)}</p>
  {/if}
</article>

<style>
  article {
    display: grid;
    gap: 4px;
    min-width: 0;
  }
  h3,
  p {
    overflow: hidden;
    overflow-wrap: anywhere;
  }
  h3 span {
    display: -webkit-box;
    overflow: hidden;
    font-weight: 400;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
  }
  p {
    white-space: pre-wrap;
  }
  p:last-child {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 8px;
  }
  progress {
    width: 100%;
    accent-color: var(--accent);
  }
</style>
