<!-- One statement, command or message that a dry run would send. -->
<script lang="ts">
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { pluralize } from "../../lib/format";
  import { isNumber, displayValue } from "../../lib/json";
  import { formatIfJson, type Step } from "./steps";

  let { step }: { step: Step } = $props();

  const ROWS_MAX = 100; // the limit until the user asks for all rows

  let showAll = $state(false);

  const rows = $derived(showAll ? step.Rows : step.Rows.slice(0, ROWS_MAX));
</script>

<div class="card flush">
  <h3>
    <span class="tag">{step.Action}</span>
    {step.Target}
    {#if step.Rows.length}<span class="muted small">{pluralize(step.Rows.length, "row")}</span>{/if}
  </h3>
  {#if step.Headers}<pre class="muted">{Object.entries(step.Headers)
        .map(([name, value]) => `${name}: ${value}`)
        .join("\n")}</pre>{/if}
  {#if step.Text}<pre>{formatIfJson(step.Text)}</pre>{/if}
  {#if step.Parameters.length}<pre class="muted">Parameters: {step.Parameters.join(", ")}</pre>{/if}
  {#if rows.length}
    <HorizontalScroll>
      <table class="data-table">
        <thead>
          <tr>
            {#each step.Columns ?? [] as name, i (i)}<th class={{ number: isNumber(rows[0]![i]) }}>{name}</th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each rows as row, i (i)}
            <tr>
              {#each row as value, j (j)}<td class={{ number: isNumber(value), muted: value === "null" }}>
                  <div>{displayValue(value)}</div>
                </td>{/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
    {#if rows.length < step.Rows.length}<button class="button ghost" onclick={() => (showAll = true)}>Show all rows</button>{/if}
  {/if}
</div>

<style>
  h3 {
    padding: 8px 12px;
    overflow-wrap: anywhere;
  }
  h3 span {
    font-weight: 400;
  }
  pre {
    padding: 0 12px 8px;
  }
  td div {
    display: inline-block;
    width: max-content;
    max-width: 320px;
    overflow-wrap: anywhere;
    vertical-align: top;
  }
  table.data-table tbody tr:last-child td {
    border-bottom: 0;
  }
</style>
