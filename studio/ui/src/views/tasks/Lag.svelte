<!-- Shows how far a task is behind, in items and in time. -->
<script lang="ts">
  import { formatCount, parseTimestamp } from "../../lib/format";
  import { formatSeconds } from "../subscriptions/subscriptions";
  import type { Lag } from "./tasks";

  // lag is null if it was not measured. `now` is the time up to which the age of the oldest pending
  // item is measured, in Unix milliseconds.
  let { lag, now }: { lag: Lag | null; now: number } = $props();
</script>

{#if !lag}<span class="muted">Not measured</span>
{:else if lag.Items === 0}<span class="muted">Up to date</span>
{:else}
  <div>{formatCount(lag.Items)}{lag.More ? "+" : ""} {lag.Items === 1 ? "item" : "items"}</div>
  {#if lag.Since}<div class="muted small">
      {formatSeconds(Math.max(0, Math.round((now - parseTimestamp(lag.Since)) / 1000)))} behind
    </div>{/if}
{/if}
