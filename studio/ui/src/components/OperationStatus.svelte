<!--
  A long-running operation: its progress with a Cancel button, or its outcome. The description is
  omitted if it is only the name of the database.
-->
<script lang="ts">
  import { formatAgo } from "../lib/format";
  import { cancelOperation, isRunning, type Operation } from "../lib/notifications.svelte";
  import { operationProgress, statusText, operationTitle, elapsedText } from "../lib/operations";
  import { may } from "../lib/session.svelte";

  let { operation }: { operation: Operation } = $props();
</script>

<article aria-label={operationTitle(operation)}>
  <h3>
    {operationTitle(operation)}{#if operation.Description !== operation.database}
      <span class="muted">{operation.Description}</span>{/if}
  </h3>
  {#if isRunning(operation)}
    <progress value={operationProgress(operation)} max="1" aria-label="Progress of {operationTitle(operation)}"></progress>
  {/if}
  <p class={["small", { error: operation.State.Status === "Faulted" }]}>{statusText(operation)}</p>
  {#if isRunning(operation)}
    <p class="muted small">
      Running for {elapsedText(operation)}
      {#if may("write", operation.database)}<button class="button" disabled={operation.Killed} onclick={() => cancelOperation(operation)}>
          {operation.Killed ? "Canceling…" : "Cancel"}
        </button>{/if}
    </p>
  {:else}
    <p class="muted small">Took {elapsedText(operation)}, started {formatAgo(operation.StartTime)}</p>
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
