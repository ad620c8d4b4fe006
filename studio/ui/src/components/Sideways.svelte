<!-- The box in which a wide table scrolls, so that the page doesn't. Keys reach it while there is something to scroll. -->
<script lang="ts">
  import type { Snippet } from "svelte";

  let { card = false, children }: { card?: boolean; children: Snippet } = $props();

  let scrolls = $state(false);

  function watch(box: HTMLElement) {
    const sizes = new ResizeObserver(() => (scrolls = box.scrollWidth > box.clientWidth));
    for (const one of [box, ...box.children]) sizes.observe(one);
    return () => sizes.disconnect();
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
<div class="sideways" class:card class:flush={card} tabindex={scrolls ? 0 : undefined} {@attach watch}>{@render children()}</div>
