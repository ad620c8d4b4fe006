<!-- Buttons that pause and zoom a timeline. -->
<script lang="ts">
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";
  import ZoomIn from "@lucide/svelte/icons/zoom-in";
  import ZoomOut from "@lucide/svelte/icons/zoom-out";

  import { formatDuration } from "../lib/format";
  import type { Timeline } from "../lib/timeline.svelte";

  let { timeline }: { timeline: Timeline } = $props();
</script>

{#if !timeline.recorded}
  <button class="button" onclick={timeline.togglePause}>
    {#if timeline.paused}<Play size={14} /> Resume{:else}<Pause size={14} /> Pause{/if}
  </button>
{/if}
<button class="button icon" aria-label="Zoom in" onclick={() => timeline.zoom(0.5)}><ZoomIn size={15} /></button>
<button class="button icon" aria-label="Zoom out" onclick={() => timeline.zoom(2)}><ZoomOut size={15} /></button>
<button class="button" onclick={timeline.showAll}>Show all</button>
<span class="muted small">Showing {formatDuration(timeline.length)}</span>
