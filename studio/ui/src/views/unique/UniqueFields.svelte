<!-- Lists, adds and removes the unique constraints of a strict database. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { databasePath, del } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Hint } from "../query/hints";
  import Hints from "../query/Hints.svelte";
  import AddConstraint from "./AddConstraint.svelte";

  interface Constraint {
    Name: string;
    Collection: string;
    Fields: string[];
    CaseSensitive: boolean;
    Where?: string;
    State: string;
  }

  const constraints = new PolledResource<{ Results: Constraint[] }>(databasePath(currentRoute.database, "unique-constraints"));
  let isAdding = $state(false);
  let nameToRemove = $state("");
  let added = $state.raw<{ Hints?: Hint[]; Warnings?: string[] }>({}); // the response for the last new constraint

  async function onAdded(response: typeof added) {
    added = response;
    await constraints.refresh();
  }

  async function remove() {
    added = {};
    await del(databasePath(currentRoute.database, "admin/unique-constraints"), { query: { name: nameToRemove } });
    notifySuccess(`Constraint ${nameToRemove} removed.`);
    await constraints.refresh();
  }
</script>

<div class="view">
  {#if may("admin")}
    <div class="toolbar">
      <button class="button primary" onclick={() => (isAdding = true)}><Plus size={14} /> New constraint</button>
    </div>
  {/if}
  {#if constraints.failure}<ErrorMessage error={constraints.failure} />{/if}
  <Hints hints={added.Hints ?? []} warnings={added.Warnings ?? []} />
  {#if constraints.value?.Results.length}
    <div class="body no-padding">
      <HorizontalScroll>
        <table class="data-table" aria-label="Unique constraints">
          <thead>
            <tr>
              <th>Name</th><th>Collection</th><th>Fields</th><th>Case-sensitive</th><th>State</th>
              <th><span class="visually-hidden">Remove</span></th>
            </tr>
          </thead>
          <tbody>
            {#each constraints.value.Results as c (c.Name)}
              <tr>
                <td><b>{c.Name}</b></td>
                <td>{c.Collection}</td>
                <td>{c.Fields.join(", ")}{c.Where ? ` where ${c.Where}` : ""}</td>
                <td>{c.CaseSensitive ? "Yes" : "No"}</td>
                <td>{c.State}</td>
                <td class="row-actions">
                  {#if may("admin")}
                    <button class="button ghost danger" aria-label="Remove {c.Name}" onclick={() => (nameToRemove = c.Name)}>Remove</button>
                  {/if}
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
    </div>
  {:else if constraints.value}
    <p class="body">
      No unique constraints yet. A constraint prevents two documents from having the same value, such as an e-mail address. It needs a
      database with strict consistency.
    </p>
  {/if}
</div>

{#if isAdding}<AddConstraint {onAdded} close={() => (isAdding = false)} />{/if}
{#if nameToRemove}
  <Confirm title="Remove constraint?" confirmLabel="Remove constraint" onConfirm={remove} close={() => (nameToRemove = "")}>
    <p><b>{nameToRemove}</b> will no longer reject duplicates.</p>
  </Confirm>
{/if}
