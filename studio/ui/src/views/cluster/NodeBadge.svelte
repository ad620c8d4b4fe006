<!--
  A node's tag, its short name such as "A", in a square. If `nodes` contains the node, the square is
  colored by the node's state.
-->
<script lang="ts">
  import { getNodeState, type ClusterNode } from "./cluster";

  let { tag, nodes = [] }: { tag: string; nodes?: ClusterNode[] } = $props();

  const node = $derived(nodes.find((n) => n.Tag === tag));
  const nodeState = $derived(node && getNodeState(node));
</script>

<b
  class={nodeState?.tone === "success" ? "" : nodeState?.tone}
  title={nodeState && nodeState.name !== "up" ? `Node ${tag}: ${nodeState.label}` : `Node ${tag}`}
>
  {tag}
</b>

<style>
  b {
    display: inline-grid;
    flex: none;
    place-items: center;
    min-width: 22px;
    height: 22px;
    margin: 2px 5px 2px 0;
    padding: 0 5px;
    border-radius: 5px;
    background: var(--selected-bg);
    font-size: var(--font-size-sm);
  }
  .warning {
    background: var(--warning-bg);
  }
  .error {
    background: var(--error-bg);
  }
</style>
