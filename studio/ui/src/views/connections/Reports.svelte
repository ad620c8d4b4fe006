<!-- The result of a connection test: whether the target responds, and what is missing there. -->
<script lang="ts">
  import { messageOf } from "../../lib/api";
  import { GUARANTEES } from "../tasks/tasks";
  import type { Trial } from "../tasks/trial.svelte";
  import type { Report } from "./connections";

  let { trial }: { trial: Trial<Report[]> } = $props();

  // The transforms of a task usually report the same things, so remove duplicates.
  const each = (what: (r: Report) => string | string[] | null | undefined) => [...new Set(trial.result?.flatMap((r) => what(r) || []))];

  const missing = $derived(each((r) => r.Missing));
  const guarantees = $derived(each((r) => GUARANTEES[r.Guarantee]?.title.toLowerCase()));
</script>

<div role="status">
  {#if trial.busy}<p class="soft">Testing…</p>
  {:else if trial.failure}<p class="bad">{messageOf(trial.failure)}</p>
  {:else if trial.result?.some((r) => !r.Reachable)}
    {#each each((r) => r.Error) as error (error)}<p class="bad">Can't connect: {error}</p>{/each}
  {:else if trial.result}
    <p class={missing.length ? "warn" : "good"}>
      Connected to {each((r) => r.Server).join(", ") || "the target"}{missing.length ? ", but something is missing:" : "."}
      {#if guarantees.length && !missing.length}<span class="soft">Delivery is {guarantees.join(" or ")}.</span>{/if}
    </p>
    {#if missing.length}<ul>
        {#each missing as text (text)}<li>{text}</li>{/each}
      </ul>{/if}
    {#each each((r) => r.Note) as note (note)}<p class="soft small">{note}</p>{/each}
  {/if}
</div>

<style>
  div {
    flex: 1 1 240px;
    overflow-wrap: anywhere;
  }
  ul {
    margin: 2px 0;
    padding-left: 18px;
  }
</style>
