<!--
  Warns that the tasks of a restored database are off, and offers to resume them. It renders nothing
  for other databases.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { databasePath, post } from "../../lib/api";
  import { formatTime } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";
  import { findDatabase, refreshDatabases } from "../../lib/state.svelte";
  import NoticeCard from "../cluster/NoticeCard.svelte";

  let { database }: { database: string } = $props();

  let confirming = $state(false);

  const restoredFrom = $derived(findDatabase(database)?.RestoredFrom);

  async function resume() {
    await post(databasePath(database, "admin/restore/resume-tasks"));
    notifySuccess(`Tasks of ${database} resumed.`);
    await refreshDatabases();
  }
</script>

{#if restoredFrom?.TasksOff}
  <NoticeCard title="The tasks of this restored database are off">
    <p class="muted">
      It is {restoredFrom.Database} as of {formatTime(restoredFrom.Time)}. Until you resume them, nothing expires, and no backups or
      subscriptions run.
    </p>
    {#snippet action()}
      {#if may("admin", database)}<button class="button" onclick={() => (confirming = true)}>Resume tasks</button>{/if}
    {/snippet}
  </NoticeCard>
{/if}
{#if confirming}
  <Confirm title="Resume the tasks of {database}?" confirmLabel="Resume tasks" onConfirm={resume} close={() => (confirming = false)}>
    <p>Expired documents and old revisions are deleted at once, and subscriptions send again what came after the restore point.</p>
  </Confirm>
{/if}
