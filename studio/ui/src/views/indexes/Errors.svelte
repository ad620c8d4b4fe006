<!-- The latest indexing errors of one index, or of all indexes. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { del, get, of } from "../../lib/api";
  import { time } from "../../lib/format";
  import { problem } from "../../lib/notices.svelte";
  import { link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Parts from "./Parts.svelte";

  interface Failed {
    index: string;
    Timestamp: string;
    Document: string | null;
    Action: string;
    Error: string;
  }

  let list = $state.raw<Failed[] | null>(null);
  let failure = $state<unknown>(null);
  const name = $derived(place.query.name ?? "");

  async function look() {
    try {
      const { Results } = await get(of(place.database, "indexes/errors"), { query: { name } });
      list = Results.flatMap((r: any) => r.Errors.map((e: any) => ({ index: r.Name, ...e })));
    } catch (e) {
      failure = e;
    }
  }
  $effect(() => void look());

  async function forget() {
    try {
      await del(of(place.database, "indexes/errors"), { query: { name } });
      await look();
    } catch (e) {
      problem(e, "Couldn't clear the errors");
    }
  }
</script>

<div class="view">
  {#if name || may("write")}<div class="bar">
      {#if name}<Parts />{/if}
      {#if may("write")}<button class="button push" disabled={!list?.length} onclick={forget}>Clear errors</button>{/if}
    </div>{/if}
  {#if failure}<Problem error={failure} />{/if}
  <div class="body tight">
    <table class="plain">
      <thead>
        <tr>
          <th>Time</th>{#if !name}<th>Index</th>{/if}<th>Document</th><th>Step</th><th>Error</th>
        </tr>
      </thead>
      <tbody>
        {#each list ?? [] as e, i (i)}
          <tr>
            <td class="time">{time(e.Timestamp)}</td>
            {#if !name}<td><a href={link("index-errors", { name: e.index })}>{e.index}</a></td>{/if}
            <td>
              {#if e.Document}<a href={link("document", { id: e.Document })}>{e.Document}</a>{/if}
            </td>
            <td>{e.Action}</td>
            <td><pre class="mono">{e.Error}</pre></td>
          </tr>
        {:else}
          {#if list}<tr><td colspan="5" class="soft">No indexing errors.</td></tr>{/if}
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
