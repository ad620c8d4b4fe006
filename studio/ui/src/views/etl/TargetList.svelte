<!--
  Edits the targets of an ETL task: the tables, indexes or queues that its scripts load data into.
  It offers to add the targets that the scripts use but the list lacks.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";
  import X from "@lucide/svelte/icons/x";

  import { may } from "../../lib/session.svelte";
  import type { Definition } from "../tasks/draft.svelte";
  import { findTargetNames, newTarget, type TargetListSpec } from "./etl";

  // hasRouting is true if the broker uses routing keys, as RabbitMQ does.
  let {
    spec,
    transforms,
    hasRouting,
    targets = $bindable(),
  }: { spec: TargetListSpec; transforms: Definition[]; hasRouting: boolean; targets: Definition[] | null | undefined } = $props();

  const isListed = (name: string) => targets?.some((t) => t[spec.name]?.toLowerCase() === name.toLowerCase());
  const missing = $derived([...new Set(transforms.flatMap((t) => findTargetNames(t.Script)))].filter((name) => !isListed(name)));

  const add = (name: string) => (targets = [...(targets ?? []), newTarget(spec, name)]);
</script>

<fieldset disabled={!may("admin")} aria-label={spec.title}>
  <div class="row">
    <h3>{spec.title}</h3>
    {#if may("admin")}
      {#each missing as name (name)}
        <button class={["button", { warning: spec.required }]} onclick={() => add(name)}><Plus size={14} /> <span>Add {name}</span></button>
      {/each}
      <button class="button ghost" onclick={() => add("")}><Plus size={14} /> Add {spec.noun}</button>
    {/if}
  </div>
  {#each targets ?? [] as target, i (target)}
    {const label = $derived(`${spec.noun} ${i + 1}`)}
    <div class="row">
      <input class="input name" aria-label="Name of {label}" placeholder="Name" autocomplete="off" bind:value={target[spec.name]} />
      {#if spec.id}
        <label class="checkbox-label">
          <span class="muted">{spec.id.label}</span><input class="input id" autocomplete="off" bind:value={target[spec.id.property]} />
        </label>
      {/if}
      {#each Object.entries(spec.flags) as [flag, flagLabel] (flag)}
        <label class="checkbox-label">
          <input type="checkbox" checked={target[flag]} onchange={(e) => (target[flag] = e.currentTarget.checked)} />
          {flagLabel}
        </label>
      {/each}
      {#if hasRouting && spec.routingKey && target.SendDeletes}<label class="checkbox-label">
          <span class="muted">Routing key of deletes</span><input
            class="input id"
            autocomplete="off"
            bind:value={target[spec.routingKey]}
          />
        </label>{/if}
      {#if may("admin")}
        <button class="button ghost icon" aria-label="Remove {label}" onclick={() => (targets = targets!.filter((t) => t !== target))}>
          <X size={15} />
        </button>
      {/if}
    </div>
  {/each}
</fieldset>

<style>
  fieldset {
    display: grid;
    flex: none;
    gap: 6px;
    min-width: 0;
    margin: 0;
    padding: 8px 16px 10px;
    border: solid var(--border);
    border-width: 1px 0 0;
    background: var(--page-bg);
  }
  .row {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 10px;
    min-width: 0;
  }
  h3 {
    margin-right: auto;
  }
  .button {
    max-width: 100%;
  }
  .button.warning {
    color: var(--warning);
  }
  .button span {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .name {
    flex: 1;
    width: 110px;
    min-width: 110px;
  }
  .id {
    width: 100px;
  }
</style>
