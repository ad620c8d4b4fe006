<!--
  The tree of partial results below one reduce result, drawn from left to right. Each node of the
  path is a table, and its items are the rows. An expanded item fans out into the next table, which
  holds the map results or partial results that the item combines.
-->
<script lang="ts">
  import { formatCount, pluralize } from "../../lib/format";
  import { abbreviate, isNumber } from "../../lib/json";
  import { link } from "../../lib/router.svelte";
  import type { TreeNode, TreePath } from "./tree-paths";

  // documentId is the document to highlight, or "". open expands the item with the given number.
  let { tree, documentId, open }: { tree: TreePath; documentId: string; open: (number: number) => void } = $props();

  const ROW_HEIGHT = 28; // in pixels
  const CAPTION_HEIGHT = 24;
  const HEADER_HEIGHT = CAPTION_HEIGHT + ROW_HEIGHT;
  const COLUMN_GAP = 56;

  // keyFields holds the hidden fields. A field is hidden if its value in every row equals its value
  // in the reduce result. This is how the fields of the reduce key are recognized, but any other
  // field with that property is hidden too.
  const keyFields = $derived(
    new Set(
      [...(tree.result ?? new Map())]
        .filter(([name, value]) => tree.nodes.every((n) => n.items.every((i) => i.values.get(name) === value)))
        .map(([name]) => name),
    ),
  );
  const visibleFields = (node: TreeNode) =>
    [...new Set(node.items.flatMap((i) => [...i.values.keys()]))].filter((name) => !keyFields.has(name));

  const nodeHeight = (node: TreeNode) => HEADER_HEIGHT + node.items.length * ROW_HEIGHT;

  // tops holds the vertical offset of each node's table, in pixels. A table is centered on the
  // expanded item of the previous table, but never starts above the top of the tree.
  const tops = $derived.by(() => {
    const list = [0];
    for (const node of tree.nodes.slice(0, -1)) {
      const next = tree.nodes[list.length]!;
      list.push(Math.max(0, list.at(-1)! + HEADER_HEIGHT + (node.expanded + 0.5) * ROW_HEIGHT - nodeHeight(next) / 2));
    }
    return list;
  });

  // connectorPoints returns the corners of the SVG polygon that widens from the expanded item of
  // node i to the whole table of the next node.
  function connectorPoints(i: number): string {
    const from = tops[i]! + HEADER_HEIGHT + tree.nodes[i]!.expanded * ROW_HEIGHT;
    const next = tops[i + 1]!;
    return `0,${from} ${COLUMN_GAP},${next + CAPTION_HEIGHT} ${COLUMN_GAP},${next + nodeHeight(tree.nodes[i + 1]!)} 0,${from + ROW_HEIGHT}`;
  }

  const nodeTitle = (node: TreeNode) =>
    node.level === 0 ? pluralize(node.items.length, "map result") : pluralize(node.items.length, "partial result");
  const isSelectedDocument = (name: string) => name !== "" && name.toLowerCase() === documentId.toLowerCase();
</script>

<div class="tree">
  {#each tree.nodes as node, i (i)}
    <table style:margin-top="{tops[i]}px">
      <caption>{nodeTitle(node)}</caption>
      <thead>
        <tr>
          <th>{node.level === 0 ? "Document" : "Combines"}</th>
          {#each visibleFields(node) as field (field)}<th class="number">{field}</th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each node.items as item, k (item.number)}
          <tr class={{ selected: k === node.expanded || isSelectedDocument(item.document) }}>
            <td>
              {#if node.level > 0}
                <button class="link" aria-expanded={k === node.expanded} onclick={() => open(item.number)}>
                  {item.rows ? pluralize(item.rows, "map result") : "many map results"}
                </button>
              {:else if item.document}
                <a href={link("document", { id: item.document })}>{item.document}</a>
              {:else}
                <span class="muted">#{formatCount(item.number)}</span>
              {/if}
            </td>
            {#each visibleFields(node) as field (field)}
              {const value = $derived(item.values.get(field))}
              <td class={{ number: isNumber(value) }}>{abbreviate(value, 40)}</td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
    {#if i + 1 < tree.nodes.length}
      <svg width={COLUMN_GAP} height={Math.max(...tree.nodes.map((n, j) => tops[j]! + nodeHeight(n)))} aria-hidden="true">
        <polygon points={connectorPoints(i)} />
      </svg>
    {/if}
  {/each}
</div>

<style>
  .tree {
    display: flex;
    align-items: flex-start;
    width: max-content;
    padding: 16px;
  }
  table {
    border-collapse: collapse;
    background: var(--surface);
    box-shadow: 0 0 0 1px var(--border);
  }
  caption {
    height: 24px;
    color: var(--muted);
    font-size: var(--font-size-sm);
    text-align: left;
    white-space: nowrap;
  }
  tr {
    height: 28px;
  }
  th,
  td {
    padding: 0 10px;
    white-space: nowrap;
  }
  th {
    color: var(--muted);
    font-size: var(--font-size-sm);
    font-weight: 550;
    text-align: left;
  }
  th.number {
    text-align: right;
  }
  .selected {
    background: var(--selected-bg);
  }
  polygon {
    fill: var(--selected-bg);
  }
</style>
