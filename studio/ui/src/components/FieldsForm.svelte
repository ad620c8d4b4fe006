<!--
  A form generated from a list of fields. A secret that the server holds appears as "Stored" until
  the user replaces it.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import { SECRET_MASK, type Field } from "../lib/fields";
  import ListInput from "./ListInput.svelte";

  let { fields: all, settings = $bindable() }: { fields: Field[]; settings: Record<string, any> } = $props();

  const advanced = $derived(all.filter((f) => f.advanced));
  let open = $state(untrack(() => advanced.some((f) => settings[f.name])));
</script>

{#snippet fields(list: Field[])}
  <div class="fields">
    {#each list as f (f.name)}
      {@const stored = f.type && settings[f.name] === SECRET_MASK}
      {#if f.type === "check"}
        <label class="check" class:wide={f.wide}>
          <input type="checkbox" checked={settings[f.name]} onchange={(e) => (settings[f.name] = e.currentTarget.checked)} />
          {f.label}
        </label>
      {:else if stored}
        <div class="field">
          <span>{f.label}</span>
          <p class="stored soft">
            Stored
            <button type="button" class="link" aria-label="Replace {f.label.toLowerCase()}" onclick={() => (settings[f.name] = "")}>
              Replace
            </button>
          </p>
        </div>
      {:else}
        <label class="field" class:wide={f.wide || f.type === "lines" || f.type === "list" || list.length === 1}>
          <span>{f.label}</span>
          {#if f.type === "lines"}
            <textarea class="input mono" rows="3" placeholder={f.hint} spellcheck="false" bind:value={settings[f.name]}></textarea>
          {:else if f.type === "list"}
            <ListInput lines placeholder={f.hint} required={f.required} bind:value={settings[f.name]} />
          {:else if f.type === "number"}
            <input
              class="input"
              type="number"
              min="1"
              max={f.max}
              placeholder={f.hint}
              bind:value={() => settings[f.name] || null, (n) => (settings[f.name] = n)}
            />
          {:else}
            <input
              class="input"
              type={f.type === "secret" ? "password" : "text"}
              autocomplete={f.type === "secret" ? "new-password" : "off"}
              spellcheck="false"
              required={f.required}
              placeholder={f.hint}
              bind:value={settings[f.name]}
            />
          {/if}
        </label>
      {/if}
    {/each}
  </div>
{/snippet}

{@render fields(all.filter((f) => !f.advanced))}
{#if advanced.length}
  <details bind:open>
    <summary>More settings</summary>
    {@render fields(advanced)}
  </details>
{/if}

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(220px, 100%), 1fr));
    align-items: end;
    gap: 10px 12px;
  }
  .wide {
    grid-column: 1 / -1;
  }
  .stored {
    display: flex;
    align-items: center;
    gap: 10px;
    height: 30px;
  }
  summary {
    width: fit-content;
    padding: 3px 0;
    color: var(--soft);
    cursor: pointer;
  }
</style>
