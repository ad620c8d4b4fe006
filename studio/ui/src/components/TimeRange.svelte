<!-- Selects how much of the server's history the charts of a view show. The choice is in the URL. -->
<script lang="ts" module>
  import { currentRoute, setQuery } from "../lib/router.svelte";

  const RANGE_MINUTES = [1, 5, 15, 30];

  export const selectedMinutes = () => RANGE_MINUTES.find((m) => m === Number(currentRoute.query.minutes)) ?? 5;
</script>

<select class="input" aria-label="Time" value={selectedMinutes()} onchange={(e) => setQuery({ minutes: e.currentTarget.value })}>
  {#each RANGE_MINUTES as m (m)}<option value={m}>Last {m === 1 ? "minute" : `${m} minutes`}</option>{/each}
</select>
