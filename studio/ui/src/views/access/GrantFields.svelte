<!--
  Form fields for the clearance of a certificate or an API key. For the clearance ValidUser, they
  also set the access to each database.
-->
<script lang="ts">
  import { CLEARANCE_LABELS, LEVEL_LABELS } from "../../lib/grants";
  import { mayManage, type Clearance, type Grant, type AccessLevel } from "../../lib/session.svelte";
  import { server } from "../../lib/state.svelte";

  let { grant = $bindable() }: { grant: Grant } = $props();

  const DESCRIPTIONS: Record<Clearance, string> = {
    ValidUser: "Selected databases only",
    Operator: "All databases, but not the cluster's nodes",
    ClusterAdmin: "Everything",
    ClusterNode: "Everything",
  };

  // svelte-ignore state_referenced_locally (the form compares with the grant that it started from)
  const initialGrant = $state.snapshot(grant);
  // The form offers the clearances that the signed-in user may manage. It offers ClusterNode only
  // if the credential already has that clearance.
  const clearances = (Object.keys(DESCRIPTIONS) as Clearance[]).filter(
    (c) => mayManage(c) && (c !== "ClusterNode" || c === initialGrant.SecurityClearance),
  );

  // A grant may name databases that don't exist, or spell their names in a different case. The list
  // therefore contains the server's databases and the grant's, each once. If the spellings differ,
  // it uses the grant's, which is the key in grant.Permissions.
  const databaseNames = $derived.by(() => {
    const all = [...(server.databases ?? []).map((d) => d.Name), ...Object.keys(initialGrant.Permissions)];
    return [...new Map(all.map((name) => [name.toLowerCase(), name])).values()];
  });
  const levels = $derived(new Map(Object.entries(grant.Permissions)));

  function setLevel(name: string, level: AccessLevel | "") {
    const others = [...levels].filter(([other]) => other !== name);
    grant.Permissions = Object.fromEntries(level ? [...others, [name, level]] : others);
  }
</script>

<fieldset>
  <legend>Clearance</legend>
  {#each clearances as c (c)}
    <label class="checkbox-label">
      <input type="radio" name="clearance" value={c} bind:group={grant.SecurityClearance} />
      <span><b>{CLEARANCE_LABELS[c]}</b> <span class="muted">{DESCRIPTIONS[c]}</span></span>
    </label>
  {/each}
</fieldset>
{#if grant.SecurityClearance === "ValidUser"}
  <fieldset>
    <legend>Databases</legend>
    <div class="databases">
      {#each databaseNames as name (name)}
        <label>
          <span>{name}</span>
          <select
            class="input"
            aria-label="Access to {name}"
            value={levels.get(name) ?? ""}
            onchange={(event) => setLevel(name, event.currentTarget.value as AccessLevel | "")}
          >
            <option value="">No access</option>
            {#each Object.entries(LEVEL_LABELS) as [level, title] (level)}<option value={level}>{title}</option>{/each}
          </select>
        </label>
      {:else}<p class="muted">No databases yet. Create one, then grant access to it.</p>{/each}
    </div>
  </fieldset>
{/if}

<style>
  fieldset {
    display: grid;
    gap: 6px;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 4px;
    font-weight: 550;
  }
  b {
    font-weight: 550;
  }
  .databases {
    max-height: 184px;
    overflow: auto;
  }
  .databases label {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 12px;
    padding: 3px 3px 3px 0;
    overflow-wrap: anywhere;
  }
  select {
    flex: none;
  }
</style>
