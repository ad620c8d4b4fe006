<!-- Shows facet results: the values of each facet, with their counts and aggregations. -->
<script lang="ts">
  import { formatCount } from "../../lib/format";

  // Value is one row of a facet. A facet that aggregates several fields has one row for each
  // combination of Range and field.
  interface Value {
    // The aggregated field, or its alias; null if the facet has no aggregations.
    Name: string | null;
    Range: string; // the term, or the range, whose documents are counted
    Count: number;
    Sum: number | null;
    Min: number | null;
    Max: number | null;
    Average: number | null;
  }

  let { facets }: { facets: { Name: string; Values: Value[] }[] } = $props();

  const aggregations = ["Sum", "Min", "Max", "Average"] as const;
</script>

<div class="facets">
  {#each facets as facet (facet.Name)}
    {const max = $derived(Math.max(1, ...facet.Values.map((v) => v.Count)))}
    {const usedAggregations = $derived(
      aggregations.filter((aggregation) => facet.Values.some((v) => v[aggregation] !== null && v[aggregation] !== undefined)),
    )}
    {const hasSeveralFields = $derived(facet.Values.some((v) => v.Name !== facet.Values[0]?.Name))}
    <section class="card">
      <h3>{facet.Name}</h3>
      <table class="data-table">
        <thead>
          <tr>
            <th>Value</th><th class="number">Documents</th><th class="percent-bar"><span class="visually-hidden">Share</span></th>
            {#if hasSeveralFields}<th>Field</th>{/if}
            {#each usedAggregations as aggregation (aggregation)}<th class="number">
                {aggregation}{!hasSeveralFields && facet.Values[0]?.Name ? ` of ${facet.Values[0].Name}` : ""}
              </th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each facet.Values as v, i (i)}
            <tr>
              <td>{v.Range}</td>
              <td class="number">{formatCount(v.Count)}</td>
              <td class="percent-bar"><i style:width="{(100 * v.Count) / max}%"></i></td>
              {#if hasSeveralFields}<td>{v.Name}</td>{/if}
              {#each usedAggregations as aggregation (aggregation)}<td class="number">{v[aggregation]}</td>{/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </section>
  {/each}
</div>

<style>
  .facets {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(380px, 1fr));
    align-items: start;
    gap: 12px;
    padding: 12px;
  }
  td,
  th {
    padding: 4px 8px !important;
  }
  .percent-bar {
    width: 90px;
  }
  .percent-bar i {
    display: block;
    height: 8px;
    border-radius: 2px;
    background: var(--accent);
  }
</style>
