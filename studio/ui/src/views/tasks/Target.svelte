<!--
  The target of a task, with an arrow for the direction in which data flows. The line of the arrow
  is solid while data flows, dashed while the task is failing or halted (see TaskHealth in
  tasks.ts), and dotted otherwise, for example while the task is idle or paused.
-->
<script lang="ts">
  import type { Target } from "./targets";

  let { target, lineStyle }: { target: Target; lineStyle: "solid" | "dashed" | "dotted" } = $props();
</script>

<div class="target {lineStyle}">
  <i class={{ outgoing: target.sends, incoming: target.receives }}></i>
  <span class="visually-hidden">{target.sends && target.receives ? "To and from" : target.sends ? "To" : "From"}</span>
  <div class="box">
    <target.icon size={16} />
    <div>
      <div>{target.title}</div>
      <div class="muted small" title={target.text}>{target.text}</div>
    </div>
  </div>
</div>

<style>
  .target {
    --arrow-color: var(--accent);
    display: flex;
    align-items: center;
    gap: 3px;
  }
  .dashed {
    --arrow-color: var(--error);
  }
  .dotted {
    --arrow-color: var(--muted);
  }
  i {
    position: relative;
    flex: none;
    width: 44px;
    border-top: 2px solid var(--arrow-color);
  }
  .dashed i {
    border-top-style: dashed;
  }
  .dotted i {
    border-top-style: dotted;
  }
  .outgoing::after,
  .incoming::before {
    content: "";
    position: absolute;
    top: -5px;
    width: 8px;
    height: 8px;
    border: solid var(--arrow-color);
    border-width: 2px 2px 0 0;
  }
  .outgoing::after {
    right: 0;
    rotate: 45deg;
  }
  .incoming::before {
    left: 0;
    rotate: 225deg;
  }
  .box {
    display: flex;
    flex: 1;
    align-items: center;
    gap: 9px;
    min-width: 0;
    min-height: 44px;
    padding: 3px 10px;
    border: 1px solid var(--border);
    border-radius: 8px;
  }
  .dashed .box {
    border: 1px dashed var(--error);
    color: var(--error);
  }
  .box div {
    min-width: 0;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
