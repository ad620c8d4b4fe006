<!-- A tag with the consistency mode of a database. -->
<script lang="ts">
  import type { Database } from "../../lib/state.svelte";
  import { MODE_DESCRIPTIONS } from "./consistency";

  let { mode }: { mode: Database["ConsistencyMode"] } = $props();
</script>

<span class={["tag", { success: mode === "Strict" }]} title={MODE_DESCRIPTIONS[mode]}>{mode}</span>
