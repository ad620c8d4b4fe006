<!-- A dialog that shows the query as code to paste into a program. -->
<script lang="ts">
  import Copy from "@lucide/svelte/icons/copy";

  import Dialog from "../../components/Dialog.svelte";
  import { errorMessage } from "../../lib/api";
  import { copy } from "../../lib/clipboard";
  import { defaultTarget } from "../../lib/code";
  import { loadPreference, savePreference } from "../../lib/preferences.svelte";
  import { snippets } from "./code";

  let { text, parameters, close }: { text: string; parameters: string; close: () => void } = $props();

  let language = $state(loadPreference("code.language", "node"));

  const { allSnippets, failure } = $derived.by(() => {
    try {
      return { allSnippets: snippets(defaultTarget(), text.trim(), parameters), failure: "" };
    } catch (e) {
      return { allSnippets: [], failure: errorMessage(e) };
    }
  });
  const selected = $derived(allSnippets.find((s) => s.key === language) ?? allSnippets[0]);
</script>

<Dialog title="Query as code" width={780} {close}>
  {#if selected}
    <div role="tablist" aria-label="Languages">
      {#each allSnippets as { key, title } (key)}
        <button
          type="button"
          role="tab"
          aria-selected={key === selected.key}
          onclick={() => savePreference("code.language", (language = key))}
        >
          {title}
        </button>
      {/each}
    </div>
    <div role="tabpanel" tabindex="0" aria-label={selected.title}><pre>{selected.text}</pre></div>
    <p class="muted small">Requires: {selected.needs}</p>
  {:else}
    <p class="error" role="alert">{failure}</p>
  {/if}
  {#snippet actions()}
    <button type="button" class="button primary" disabled={!selected} onclick={() => copy(selected!.text)}>
      <Copy size={14} /> Copy code
    </button>
  {/snippet}
</Dialog>

<style>
  [role="tabpanel"] {
    height: min(400px, 52vh);
    padding: 8px 10px;
    overflow: auto;
    border-radius: var(--radius);
    background: var(--page-bg);
    tab-size: 4;
  }
</style>
