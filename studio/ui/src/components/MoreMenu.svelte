<!--
  A "…" menu for rarely used actions. It is a popover, so that a scrolling container does not clip
  it.
-->
<script lang="ts">
  import Ellipsis from "@lucide/svelte/icons/ellipsis";

  let { label, items }: { label: string; items: { title: string; danger?: boolean; run: () => unknown }[] } = $props();

  const id = $props.id();
  const [WIDTH, ITEM_HEIGHT, MARGIN] = [170, 30, 8]; // in pixels

  let button: HTMLButtonElement;
  let popover: HTMLElement;

  function positionMenu() {
    const { right, top, bottom } = button.getBoundingClientRect();
    const height = items.length * ITEM_HEIGHT + 2 * MARGIN;
    popover.style.left = `${Math.max(MARGIN, right - WIDTH)}px`;
    popover.style.top = `${bottom + height > innerHeight ? top - height : bottom}px`;
  }

  function runAction(run: () => unknown) {
    popover.hidePopover();
    button.focus(); // so that a dialog restores the focus to the button
    run();
  }
</script>

<button type="button" class="button ghost icon" aria-label={label} title="More actions" popovertarget={id} bind:this={button}>
  <Ellipsis size={16} />
</button>
<div {id} popover="auto" style:width="{WIDTH}px" onbeforetoggle={positionMenu} bind:this={popover}>
  {#each items as { title, danger, run } (title)}
    <button type="button" class={["button ghost", { danger }]} onclick={() => runAction(run)}>{title}</button>
  {/each}
</div>

<style>
  div {
    inset: auto;
    margin: 0;
    padding: 5px;
    border: 1px solid var(--border);
    border-radius: 8px;
    background: var(--surface-raised);
    color: var(--text);
    box-shadow: var(--shadow);
  }
  div .button {
    display: flex;
    width: 100%;
  }
</style>
