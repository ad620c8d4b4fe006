<!-- Where a target is, and how to sign in to it. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { STORED, TARGETS, type Field, type Kind, type Settings } from "./targets";

  let { kind, settings = $bindable() }: { kind: Kind; settings: Settings } = $props();

  const rare = $derived(TARGETS[kind].fields.filter((f) => f.rare));
  let open = $state(untrack(() => rare.some((f) => settings[f.name])));

  // A program may print the settings that are missing here.
  const isRequired = (f: Field) => f.required && !settings.GetBackupConfigurationScript;
</script>

{#snippet fields(list: Field[])}
  <div class="fields">
    {#each list as f (f.name)}
      {@const stored = f.type && settings[f.name] === STORED}
      {#if f.type === "check"}
        <label class="check"><input type="checkbox" bind:checked={settings[f.name]} /> {f.label}</label>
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
        <label class="field" class:wide={f.type === "lines" || list.length === 1}>
          <span>{f.label}</span>
          {#if f.type === "lines"}
            <textarea class="input mono" rows="3" placeholder={f.hint} spellcheck="false" bind:value={settings[f.name]}></textarea>
          {:else if f.type === "number"}
            <input
              class="input"
              type="number"
              min="1"
              max="65535"
              placeholder={f.hint}
              bind:value={() => settings[f.name] || null, (port) => (settings[f.name] = port)}
            />
          {:else}
            <input
              class="input"
              type={f.type === "secret" ? "password" : "text"}
              autocomplete={f.type === "secret" ? "new-password" : "off"}
              spellcheck="false"
              required={isRequired(f)}
              placeholder={f.hint}
              bind:value={settings[f.name]}
            />
          {/if}
        </label>
      {/if}
    {/each}
  </div>
{/snippet}

{@render fields(TARGETS[kind].fields.filter((f) => !f.rare))}
{#if rare.length}
  <details bind:open>
    <summary>More settings</summary>
    {@render fields(rare)}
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
