<!-- Shows how far a task is behind, in items and in time. -->
<script lang="ts">
  import { count, instant } from "../../lib/format";
  import { seconds } from "../subscriptions/subscriptions";
  import type { Lag } from "./tasks";

  let { lag, now }: { lag: Lag | null; now: number } = $props();
</script>

{#if !lag}<span class="soft">Not measured</span>
{:else if lag.Items === 0}<span class="soft">Up to date</span>
{:else}
  <div>{count(lag.Items)}{lag.More ? "+" : ""} {lag.Items === 1 ? "item" : "items"}</div>
  {#if lag.Since}<div class="soft small">{seconds(Math.max(0, Math.round((now - instant(lag.Since)) / 1000)))} behind</div>{/if}
{/if}
