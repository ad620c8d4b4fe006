<!--
  The tree of partial results below one reduce result, drawn from left to right. An expanded item
  fans out into the map results or partial results that it combines.
-->
<script lang="ts">
  import { count, many } from "../../lib/format";
  import { brief, isNumber } from "../../lib/json";
  import { link } from "../../lib/router.svelte";
  import type { Node, Way } from "./ways";

  let { way, document, open }: { way: Way; document: string; open: (number: number) => void } = $props();

  const LINE = 28; // in pixels
  const CAPTION = 24;
  const HEAD = CAPTION + LINE;
  const BETWEEN = 56;

  // The fields of the reduce key have the result's value in every row, so they are hidden.
  const shared = $derived(
    new Set(
      [...(way.result ?? new Map())]
        .filter(([name, value]) => way.nodes.every((n) => n.items.every((i) => i.values.get(name) === value)))
        .map(([name]) => name),
    ),
  );
  const fieldsOf = (node: Node) => [...new Set(node.items.flatMap((i) => [...i.values.keys()]))].filter((name) => !shared.has(name));

  const heightOf = (node: Node) => HEAD + node.items.length * LINE;

  // tops places each node next to the item that it produces, as far as the space above allows.
  const tops = $derived.by(() => {
    const list = [0];
    for (const node of way.nodes.slice(0, -1)) {
      const next = way.nodes[list.length]!;
      list.push(Math.max(0, list.at(-1)! + HEAD + (node.chosen + 0.5) * LINE - heightOf(next) / 2));
    }
    return list;
  });

  function spread(i: number): string {
    const from = tops[i]! + HEAD + way.nodes[i]!.chosen * LINE;
    const next = tops[i + 1]!;
    return `0,${from} ${BETWEEN},${next + CAPTION} ${BETWEEN},${next + heightOf(way.nodes[i + 1]!)} 0,${from + LINE}`;
  }

  const titleOf = (node: Node) => (node.level === 0 ? many(node.items.length, "map result") : many(node.items.length, "partial result"));
  const isOwn = (name: string) => name !== "" && name.toLowerCase() === document.toLowerCase();
</script>

<div class="tree">
  {#each way.nodes as node, i (i)}
    <table style:margin-top="{tops[i]}px">
      <caption>{titleOf(node)}</caption>
      <thead>
        <tr>
          <th>{node.level === 0 ? "Document" : "Combines"}</th>
          {#each fieldsOf(node) as field (field)}<th class="number">{field}</th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each node.items as item, k (item.number)}
          <tr class:chosen={k === node.chosen || isOwn(item.document)}>
            <td>
              {#if node.level > 0}
                <button class="link" aria-expanded={k === node.chosen} onclick={() => open(item.number)}>
                  {item.rows ? many(item.rows, "map result") : "many map results"}
                </button>
              {:else if item.document}
                <a href={link("document", { id: item.document })}>{item.document}</a>
              {:else}
                <span class="soft">#{count(item.number)}</span>
              {/if}
            </td>
            {#each fieldsOf(node) as field (field)}
              {@const value = item.values.get(field)}
              <td class:number={isNumber(value)}>{brief(value, 40)}</td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
    {#if i + 1 < way.nodes.length}
      <svg width={BETWEEN} height={Math.max(...way.nodes.map((n, j) => tops[j]! + heightOf(n)))} aria-hidden="true">
        <polygon points={spread(i)} />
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
    box-shadow: 0 0 0 1px var(--line);
  }
  caption {
    height: 24px;
    color: var(--soft);
    font-size: var(--small);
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
    color: var(--soft);
    font-size: var(--small);
    font-weight: 550;
    text-align: left;
  }
  th.number {
    text-align: right;
  }
  .chosen {
    background: var(--chosen);
  }
  polygon {
    fill: var(--chosen);
  }
</style>
