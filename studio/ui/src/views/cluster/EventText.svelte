<!-- The text of a cluster event, after a dot in the color of its severity. -->
<script lang="ts">
  import { formatCount } from "../../lib/format";
  import type { ClusterEvent } from "./cluster";

  let { event }: { event: ClusterEvent } = $props();
</script>

<div>
  <i class={event.Severity} role="img" aria-label={event.Severity}></i>
  <span>
    {event.Text}
    {#if event.Count}<span class="tag">Repeated {event.Count === 1 ? "once" : `${formatCount(event.Count)} times`}</span>{/if}
  </span>
</div>

<style>
  div {
    display: flex;
    gap: 8px;
    overflow-wrap: anywhere;
  }
  i {
    flex: none;
    width: 7px;
    height: 7px;
    margin-top: 6px;
    border-radius: 50%;
    background: color-mix(in srgb, var(--muted) 45%, transparent);
  }
  .Good {
    background: var(--success);
  }
  .Warning {
    border-radius: 1px;
    background: var(--error);
  }
</style>
