<!-- Code samples that connect a worker to the subscription, from a terminal or a program. -->
<script lang="ts">
  import Copy from "@lucide/svelte/icons/copy";

  import { copy } from "../../lib/clipboard";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import { defaultTarget, snippets } from "./snippets";
  import type { Definition } from "./subscriptions";

  let { definition }: { definition: Definition } = $props();

  const allSnippets = $derived(snippets(defaultTarget(), definition.SubscriptionName));
  const selected = $derived(allSnippets.find((s) => s.key === currentRoute.query.connect) ?? allSnippets[0]!);
</script>

<Card title="Connect a worker">
  {#snippet tools()}
    <button class="button" onclick={() => copy(selected.text)}><Copy size={14} /> Copy code</button>
  {/snippet}
  <div role="tablist" aria-label="Clients">
    {#each allSnippets as { key, title } (key)}
      <button role="tab" aria-selected={key === selected.key} onclick={() => setQuery({ connect: key })}>{title}</button>
    {/each}
  </div>
  <div role="tabpanel" aria-label={selected.title}><pre>{selected.text}</pre></div>
  <p class="muted small">This worker acknowledges what it prints, so other workers don't get those documents.</p>
</Card>

<style>
  pre {
    margin: 8px 0;
    padding: 8px 10px;
    border-radius: var(--radius);
    background: var(--page-bg);
    tab-size: 2;
  }
</style>
