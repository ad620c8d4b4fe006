<!-- The latest indexing errors of one index, or of all indexes. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { del, get, databasePath } from "../../lib/api";
  import { formatTime } from "../../lib/format";
  import { notifyError } from "../../lib/notifications.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import IndexTabs from "./IndexTabs.svelte";

  interface IndexingError {
    index: string;
    Timestamp: string;
    Document: string | null;
    Action: string; // the step that failed, such as "Map" or "Reduce"
    Error: string;
  }

  let errors = $state.raw<IndexingError[] | null>(null);
  let failure = $state<unknown>(null); // the error of the request that loads the indexing errors
  const name = $derived(currentRoute.query.name ?? ""); // the index; empty for all indexes

  async function load() {
    try {
      const { Results } = await get(databasePath(currentRoute.database, "indexes/errors"), { query: { name } });
      errors = Results.flatMap((r: any) => r.Errors.map((e: any) => ({ index: r.Name, ...e })));
    } catch (e) {
      failure = e;
    }
  }
  $effect(() => void load());

  async function clearErrors() {
    try {
      await del(databasePath(currentRoute.database, "indexes/errors"), { query: { name } });
      await load();
    } catch (e) {
      notifyError(e, "Couldn't clear the errors");
    }
  }
</script>

<div class="view">
  {#if name || may("write")}<div class="toolbar">
      {#if name}<IndexTabs />{/if}
      {#if may("write")}<button class="button ml-auto" disabled={!errors?.length} onclick={clearErrors}>Clear errors</button>{/if}
    </div>{/if}
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body no-padding">
    <table class="data-table">
      <thead>
        <tr>
          <th>Time</th>{#if !name}<th>Index</th>{/if}<th>Document</th><th>Step</th><th>Error</th>
        </tr>
      </thead>
      <tbody>
        {#each errors ?? [] as e, i (i)}
          <tr>
            <td class="time">{formatTime(e.Timestamp)}</td>
            {#if !name}<td><a href={link("index-errors", { name: e.index })}>{e.index}</a></td>{/if}
            <td>
              {#if e.Document}<a href={link("document", { id: e.Document })}>{e.Document}</a>{/if}
            </td>
            <td>{e.Action}</td>
            <td><pre class="mono">{e.Error}</pre></td>
          </tr>
        {:else}
          {#if errors}<tr><td colspan="5" class="muted">No indexing errors.</td></tr>{/if}
        {/each}
      </tbody>
    </table>
  </div>
</div>

<style>
  .time {
    white-space: nowrap;
  }
  td {
    vertical-align: top;
  }
</style>
