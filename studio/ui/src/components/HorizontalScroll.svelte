<!--
  A container in which a wide table scrolls horizontally, so that the page does not. It can take
  keyboard focus while it overflows.
-->
<script lang="ts">
  import type { Snippet } from "svelte";

  // If card is set, the container is styled as a card without padding.
  let { card = false, children }: { card?: boolean; children: Snippet } = $props();

  let isScrollable = $state(false);
  // overflowsRight is true if there is more content to the right. A shadow indicates that, because
  // phones show no scroll bar.
  let overflowsRight = $state(false);

  function measure(box: HTMLElement) {
    isScrollable = box.scrollWidth > box.clientWidth;
    overflowsRight = box.scrollWidth - box.clientWidth - box.scrollLeft > 1;
  }

  function observeSize(box: HTMLElement) {
    const observer = new ResizeObserver(() => measure(box));
    for (const item of [box, ...box.children]) observer.observe(item);
    return () => observer.disconnect();
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
<div
  class={["scroll-x", { card, flush: card, "overflow-right": overflowsRight }]}
  onscroll={(event) => measure(event.currentTarget)}
  tabindex={isScrollable ? 0 : undefined}
  {@attach observeSize}
>
  {@render children()}
</div>

<style>
  .overflow-right {
    box-shadow: inset -14px 0 10px -12px var(--muted);
  }
</style>
