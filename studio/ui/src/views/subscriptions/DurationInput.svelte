<!-- An input for a duration, as a number and a unit. -->
<script lang="ts">
  import { untrack } from "svelte";

  let {
    label,
    value = $bindable(),
    placeholder,
  }: {
    label: string;
    value: number | null; // in milliseconds; null if the input is empty or not positive
    placeholder: string; // the default that applies when the input is empty
  } = $props();

  const UNITS = { h: 3_600_000, min: 60_000, s: 1000, ms: 1 };

  const initial = untrack(() => value);
  const defaultUnit = Object.entries(UNITS).find(([name]) => placeholder.endsWith(` ${name}`))?.[1] ?? UNITS.s;
  // The input starts with the largest unit that divides the initial value evenly. Without a value,
  // it starts with the unit of the placeholder, such as "15 min", or else with seconds.
  const initialUnit = Object.values(UNITS).find((ms) => initial && initial % ms === 0) ?? defaultUnit;
  let unit = $state(initialUnit);
  let amount = $state(initial && initial / initialUnit);

  $effect(() => {
    value = amount && amount > 0 ? Math.ceil(amount * unit) : null;
  });
</script>

<div class="field">
  <span aria-hidden="true">{label}</span>
  <div>
    <input class="input" type="number" min="0" max="1000000" step="any" aria-label={label} {placeholder} bind:value={amount} />
    <select class="input" aria-label="Unit of {label.toLowerCase()}" bind:value={unit}>
      {#each Object.entries(UNITS).reverse() as [name, ms] (name)}<option value={ms}>{name}</option>{/each}
    </select>
  </div>
</div>

<style>
  .field > div {
    display: flex;
    gap: 4px;
  }
  input {
    flex: 1;
    width: 0;
  }
</style>
