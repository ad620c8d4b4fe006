<!--
  The result of testing a patch on one document: the document before and after, the script's output,
  and its other writes.
-->
<script lang="ts">
  import DiffView from "../../components/DiffView.svelte";
  import { pluralize } from "../../lib/format";
  import { formatJson, isNested, displayValue } from "../../lib/json";
  import { link } from "../../lib/router.svelte";
  import type { PatchTest } from "./patch";

  let { result }: { result: PatchTest } = $props();

  // Labels for the script functions that write other documents. The rest are shown by name.
  const verbs: Record<string, string> = { put: "Stores", del: "Deletes" };
</script>

<p class="summary">
  {#if !result.id}
    The query matches no documents to test on.
  {:else if result.status === "DocumentDoesNotExist"}
    Document <b>{result.id}</b> doesn't exist.
  {:else}
    {result.status === "NotModified" ? "No changes to" : "Changes"}
    <a href={link("document", { id: result.id })}>{result.id}</a>. Nothing was saved.
  {/if}
  <span class="muted">The query matches {pluralize(result.total, "document")}{result.isStale ? " so far; its index is stale" : ""}.</span>
</p>
{#if result.before}
  <div class="test-result">
    <div class="documents">
      {#key result}<DiffView before={result.before} value={result.after || result.before} labels={["Before", "After"]} />{/key}
    </div>
    {#if result.output.length + result.actions.length}
      <div class="output">
        {#if result.output.length}
          <h2>Output</h2>
          <pre class="mono">{result.output.join("\n")}</pre>
        {/if}
        {#if result.actions.length}
          <h2>Other changes</h2>
          <ul>
            {#each result.actions as action, i (i)}
              <li>
                {verbs[action.name] ?? action.name}
                <b>
                  {action.arguments
                    .filter((a) => !isNested(a) && a !== "null")
                    .map(displayValue)
                    .join(", ")}
                </b>
                {#each action.arguments.filter(isNested) as json, k (k)}<pre class="mono">{formatJson(json)}</pre>{/each}
              </li>
            {/each}
          </ul>
        {/if}
      </div>
    {/if}
  </div>
{/if}

<style>
  .summary {
    padding: 9px 16px;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  .test-result {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .documents {
    flex: 1;
    min-width: 0;
  }
  .output {
    display: grid;
    flex: none;
    align-content: start;
    gap: 8px;
    width: 320px;
    padding: 10px 14px;
    overflow: auto;
    border-left: 1px solid var(--border);
    background: var(--surface);
  }
  ul {
    display: grid;
    gap: 8px;
    margin: 0;
    padding: 0;
    list-style: none;
  }
</style>
