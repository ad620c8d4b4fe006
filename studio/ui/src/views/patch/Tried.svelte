<!--
  The result of testing a patch on one document: the document before and after, the script's output,
  and its other writes.
-->
<script lang="ts">
  import Difference from "../../components/Difference.svelte";
  import { many } from "../../lib/format";
  import { format, isNested, plain } from "../../lib/json";
  import { link } from "../../lib/router.svelte";
  import type { Trial } from "./patch";

  let { tried }: { tried: Trial } = $props();

  const verbs: Record<string, string> = { put: "Stores", del: "Deletes" };
</script>

<p class="told">
  {#if !tried.id}
    The query matches no documents to test on.
  {:else if tried.status === "DocumentDoesNotExist"}
    Document <b>{tried.id}</b> doesn't exist.
  {:else}
    {tried.status === "NotModified" ? "No changes to" : "Changes"}
    <a href={link("document", { id: tried.id })}>{tried.id}</a>. Nothing was saved.
  {/if}
  <span class="soft">The query matches {many(tried.total, "document")}{tried.isStale ? " so far; its index is stale" : ""}.</span>
</p>
{#if tried.before}
  <div class="tried">
    <div class="documents">
      {#key tried}<Difference before={tried.before} value={tried.after || tried.before} labels={["Before", "After"]} />{/key}
    </div>
    {#if tried.printed.length + tried.actions.length}
      <div class="more">
        {#if tried.printed.length}
          <h2>Output</h2>
          <pre class="mono">{tried.printed.join("\n")}</pre>
        {/if}
        {#if tried.actions.length}
          <h2>Other changes</h2>
          <ul>
            {#each tried.actions as action, i (i)}
              <li>
                {verbs[action.name] ?? action.name}
                <b>
                  {action.arguments
                    .filter((a) => !isNested(a) && a !== "null")
                    .map(plain)
                    .join(", ")}
                </b>
                {#each action.arguments.filter(isNested) as json, k (k)}<pre class="mono">{format(json)}</pre>{/each}
              </li>
            {/each}
          </ul>
        {/if}
      </div>
    {/if}
  </div>
{/if}

<style>
  .told {
    padding: 9px 16px;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .tried {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .documents {
    flex: 1;
    min-width: 0;
  }
  .more {
    display: grid;
    flex: none;
    align-content: start;
    gap: 8px;
    width: 320px;
    padding: 10px 14px;
    overflow: auto;
    border-left: 1px solid var(--line);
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
