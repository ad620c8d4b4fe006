<!--
  A form generated from a list of fields. A secret that the server holds appears as "Stored" until
  the user replaces it.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import { SECRET_MASK, type FormField } from "../lib/fields";
  import ListInput from "./ListInput.svelte";

  // settings holds the value of each field, by field name. The form edits it in place.
  let { fields: allFields, settings = $bindable() }: { fields: FormField[]; settings: Record<string, any> } = $props();

  const advancedFields = $derived(allFields.filter((field) => field.advanced));
  // "More settings" starts out open if any of its fields has a value.
  let showAdvanced = $state(untrack(() => advancedFields.some((field) => settings[field.name])));

  // replacedSecrets has the names of the stored secrets that the user has chosen to replace.
  const replacedSecrets = $state<string[]>([]);

  function replaceSecret(name: string) {
    settings[name] = "";
    replacedSecrets.push(name);
  }
</script>

{#snippet fields(list: FormField[])}
  <div class="fields">
    {#each list as field (field.name)}
      {const isStoredSecret = $derived(field.type && settings[field.name] === SECRET_MASK)}
      {const placeholder = $derived(replacedSecrets.includes(field.name) && !field.required ? "Leave empty to remove it" : field.hint)}
      {#if field.type === "check"}
        <label class={["checkbox-label", { wide: field.wide }]}>
          <input type="checkbox" checked={settings[field.name]} onchange={(e) => (settings[field.name] = e.currentTarget.checked)} />
          {field.label}
        </label>
      {:else if isStoredSecret}
        <div class="field">
          <span>{field.label}</span>
          <p class="stored-secret muted">
            Stored
            <button type="button" class="link" aria-label="Replace {field.label.toLowerCase()}" onclick={() => replaceSecret(field.name)}>
              Replace
            </button>
          </p>
        </div>
      {:else}
        <label class={["field", { wide: field.wide || field.type === "lines" || field.type === "list" || list.length === 1 }]}>
          <span>{field.label}</span>
          {#if field.type === "lines"}
            <textarea class="input mono" rows="3" {placeholder} spellcheck="false" bind:value={settings[field.name]}></textarea>
          {:else if field.type === "list"}
            <ListInput lines {placeholder} required={field.required} bind:value={settings[field.name]} />
          {:else if field.type === "number"}
            <input
              class="input"
              type="number"
              min="1"
              max={field.max}
              {placeholder}
              bind:value={() => settings[field.name] || null, (n) => (settings[field.name] = n)}
            />
          {:else}
            <input
              class="input"
              type={field.type === "secret" ? "password" : "text"}
              autocomplete={field.type === "secret" ? "new-password" : "off"}
              spellcheck="false"
              required={field.required}
              {placeholder}
              bind:value={settings[field.name]}
            />
          {/if}
        </label>
      {/if}
    {/each}
  </div>
{/snippet}

{@render fields(allFields.filter((field) => !field.advanced))}
{#if advancedFields.length}
  <details bind:open={showAdvanced}>
    <summary>More settings</summary>
    {@render fields(advancedFields)}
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
  .stored-secret {
    display: flex;
    align-items: center;
    gap: 10px;
    height: 30px;
  }
  summary {
    width: fit-content;
    padding: 3px 0;
    color: var(--muted);
    cursor: pointer;
  }
</style>
