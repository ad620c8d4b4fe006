<!--
  Warns that the tasks of a restored database are off, and offers to resume them. It renders nothing
  for other databases.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { of, post } from "../../lib/api";
  import { time } from "../../lib/format";
  import { done } from "../../lib/notices.svelte";
  import { may } from "../../lib/session.svelte";
  import { databaseNamed, refreshDatabases } from "../../lib/state.svelte";
  import Note from "../cluster/Note.svelte";

  let { database }: { database: string } = $props();

  let asking = $state(false);

  const from = $derived(databaseNamed(database)?.RestoredFrom);

  async function resume() {
    await post(of(database, "admin/restore/resume-tasks"));
    done(`Tasks of ${database} resumed.`);
    await refreshDatabases();
  }
</script>

{#if from?.TasksOff}
  <Note title="The tasks of this restored database are off">
    <p class="soft">
      It is {from.Database} as of {time(from.Time)}. Until you resume them, nothing expires, and no backups or subscriptions run.
    </p>
    {#snippet action()}
      {#if may("admin", database)}<button class="button" onclick={() => (asking = true)}>Resume tasks</button>{/if}
    {/snippet}
  </Note>
{/if}
{#if asking}
  <Confirm title="Resume the tasks of {database}?" act="Resume tasks" yes={resume} close={() => (asking = false)}>
    <p>Expired documents and old revisions are deleted at once, and subscriptions send again what came after the restore point.</p>
  </Confirm>
{/if}
