<!-- The result of a connection test: whether the target responds, and what is missing there. -->
<script lang="ts">
  import { errorMessage } from "../../lib/api";
  import { GUARANTEES } from "../tasks/tasks";
  import type { TestRun } from "../tasks/test-run.svelte";
  import type { TestReport } from "./connections";

  let { testRun }: { testRun: TestRun<TestReport[]> } = $props();

  // The test of an ETL task returns one report for each of its transforms (scripts), and these
  // reports usually say the same. distinct returns the non-empty values that `pick` selects from
  // all reports, without duplicates.
  const distinct = (pick: (r: TestReport) => string | string[] | null | undefined) => [
    ...new Set(testRun.result?.flatMap((r) => pick(r) || [])),
  ];

  const missing = $derived(distinct((r) => r.Missing));
  const guarantees = $derived(distinct((r) => GUARANTEES[r.Guarantee]?.title.toLowerCase()));
</script>

<div role="status">
  {#if testRun.busy}<p class="muted">Testing…</p>
  {:else if testRun.failure}<p class="error">{errorMessage(testRun.failure)}</p>
  {:else if testRun.result?.some((r) => !r.Reachable)}
    {#each distinct((r) => r.Error) as error (error)}<p class="error">Can't connect: {error}</p>{/each}
  {:else if testRun.result}
    <p class={missing.length ? "warning" : "success"}>
      Connected to {distinct((r) => r.Server).join(", ") || "the target"}{missing.length ? ", but something is missing:" : "."}
      {#if guarantees.length && !missing.length}<span class="muted">Delivery is {guarantees.join(" or ")}.</span>{/if}
    </p>
    {#if missing.length}<ul>
        {#each missing as text (text)}<li>{text}</li>{/each}
      </ul>{/if}
    {#each distinct((r) => r.Note) as note (note)}<p class="muted small">{note}</p>{/each}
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
