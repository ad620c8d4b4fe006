<!-- Buttons that pause and zoom a timeline. -->
<script lang="ts">
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";
  import ZoomIn from "@lucide/svelte/icons/zoom-in";
  import ZoomOut from "@lucide/svelte/icons/zoom-out";

  import { duration } from "../lib/format";
  import type { Timeline } from "../lib/timeline.svelte";

  let { line }: { line: Timeline } = $props();
</script>

{#if !line.recorded}
  <button class="button" onclick={line.hold}>
    {#if line.still}<Play size={14} /> Resume{:else}<Pause size={14} /> Pause{/if}
  </button>
{/if}
<button class="button icon" aria-label="Zoom in" onclick={() => line.zoom(0.5)}><ZoomIn size={15} /></button>
<button class="button icon" aria-label="Zoom out" onclick={() => line.zoom(2)}><ZoomOut size={15} /></button>
<button class="button" onclick={line.all}>Show all</button>
<span class="soft small">Showing {duration(line.length)}</span>
