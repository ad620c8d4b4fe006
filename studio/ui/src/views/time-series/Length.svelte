<!-- An input for a period, as a number and a unit. -->
<script lang="ts">
  import { UNITS, VALUE_MAX, type Length } from "./policies";

  // allowForever adds the option "forever"
  let { length = $bindable(), label, endless = false }: { length: Length; label: string; endless?: boolean } = $props();

  const fit = () => (length.count = length.unit === "forever" ? null : (length.count ?? 1));
</script>

<span>
  {#if length.unit !== "forever"}
    <input
      class="input"
      type="number"
      min="1"
      max={Math.floor(VALUE_MAX / UNITS[length.unit].Value)}
      required
      aria-label={label}
      bind:value={length.count}
    />
  {/if}
  <select class="input" aria-label="Unit: {label}" bind:value={() => length.unit, (unit) => ((length.unit = unit), fit())}>
    {#each Object.keys(UNITS).reverse() as unit (unit)}<option value={unit}>{unit}{length.count === 1 ? "" : "s"}</option>{/each}
    {#if endless}<option>forever</option>{/if}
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
