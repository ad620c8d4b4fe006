<!-- An input for a period, as a number and a unit. -->
<script lang="ts">
  import { UNITS, VALUE_MAX, type Period } from "./policies";

  // allowForever adds "forever" to the units.
  let { period = $bindable(), label, allowForever = false }: { period: Period; label: string; allowForever?: boolean } = $props();

  // syncCount adapts the count to a newly selected unit: "forever" has no count, and any other unit
  // gets the count 1 if it has none.
  const syncCount = () => (period.count = period.unit === "forever" ? null : (period.count ?? 1));
</script>

<span>
  {#if period.unit !== "forever"}
    <input
      class="input"
      type="number"
      min="1"
      max={Math.floor(VALUE_MAX / UNITS[period.unit].Value)}
      required
      aria-label={label}
      bind:value={period.count}
    />
  {/if}
  <select class="input" aria-label="Unit: {label}" bind:value={() => period.unit, (unit) => ((period.unit = unit), syncCount())}>
    {#each Object.keys(UNITS).reverse() as unit (unit)}<option value={unit}>{unit}{period.count === 1 ? "" : "s"}</option>{/each}
    {#if allowForever}<option>forever</option>{/if}
  </select>
</span>

<style>
  span {
    display: flex;
    gap: 6px;
  }
  input {
    width: 72px;
  }
</style>
