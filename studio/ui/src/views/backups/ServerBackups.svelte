<!--
  Shows which databases have a proven backup, that is, one that a restore drill has restored and
  checked. It also lists the server-wide backup schedules, which apply to every database not
  explicitly excluded.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { del, post } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { link } from "../../lib/router.svelte";
  import { isRestoring, server } from "../../lib/state.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import Card from "../subscriptions/Card.svelte";
  import { describeCron } from "./cron";
  import { kindText, SERVER_WIDE_PATH, targetsText, type Definition } from "./definition";
  import DeleteScheduleNote from "./DeleteScheduleNote.svelte";
  import BackupStatusLink from "./BackupStatusLink.svelte";

  // The server-wide schedules, reloaded every two seconds.
  const polled = new PolledResource<{ Results: Definition[] }>(`${SERVER_WIDE_PATH}/tasks`, () => ({ type: "Backup" }), 2000);

  // The schedule to delete, once the user confirms.
  let deleting = $state.raw<Definition | null>(null);

  const needsAttention = (d: (typeof databases)[number]) => !!d.Backup.Warning || !d.Backup.LastProven;
  const databases = $derived((server.databases ?? []).filter((d) => !isRestoring(d)));
  const needingAttention = $derived(databases.filter(needsAttention));

  // toggle enables a disabled schedule, and disables an enabled one.
  async function toggle({ Name, Disabled }: Definition) {
    try {
      await post(`${SERVER_WIDE_PATH}/state`, { query: { type: "Backup", name: Name, disable: !Disabled } });
      notifySuccess(`${Name} ${Disabled ? "enabled" : "disabled"}.`);
      await polled.refresh();
    } catch (e) {
      notifyError(e, `Couldn't ${Disabled ? "enable" : "disable"} ${Name}`);
    }
  }

  async function remove() {
    await del(`${SERVER_WIDE_PATH}/task`, { query: { type: "Backup", name: deleting!.Name } });
    notifySuccess(`${deleting!.Name} deleted.`);
    await polled.refresh();
  }
</script>

{#if polled.value}
  <div class="view">
    <div class="toolbar">
      <a class="button primary" href={link("backup-schedule")}><Plus size={15} /> New server-wide schedule</a>
      <a class="button" href={link("restore")}>Restore from a backup</a>
      <span class="ml-auto"><LiveIndicator {polled} /></span>
    </div>
    <div class="body">
      {#if needingAttention.length}
        <StatusSummary
          good={false}
          title="The backups of {needingAttention.length} of {pluralize(databases.length, 'database')} need attention"
          text="A backup is proven when a restore drill has restored it and checked its contents."
        />
      {:else if databases.length}
        <StatusSummary
          good
          title="Every database has a recent proven backup"
          text="A restore drill has restored each one and checked its contents."
        />
      {/if}
      <div class="stack">
        <Card title="Server-wide schedules">
          {#if polled.value.Results.length}
            <div class="scroll-x">
              <table class="data-table">
                <thead>
                  <tr>
                    <th>Name</th><th class="optional">Backup</th><th class="optional">Targets</th><th>Excluded</th>
                    <th><span class="visually-hidden">Actions</span></th>
                  </tr>
                </thead>
                <tbody>
                  {#each polled.value.Results as d (d.TaskId)}
                    <tr>
                      <td>
                        <a href={link("backup-schedule", { id: d.TaskId })}><b>{d.Name}</b></a>
                        {#if d.Disabled}<span class="tag">Disabled</span>{/if}
                      </td>
                      <td class="optional">
                        {kindText(d)}
                        {#if d.FullBackupFrequency}<div class="muted small">Full: {describeCron(d.FullBackupFrequency)}</div>{/if}
                      </td>
                      <td class="optional">{targetsText(d)}</td>
                      <td class="text">{d.ExcludedDatabases?.join(", ") || "None"}</td>
                      <td class="row-actions">
                        <button class="button ghost" aria-label="{d.Disabled ? 'Enable' : 'Disable'} {d.Name}" onclick={() => toggle(d)}>
                          {d.Disabled ? "Enable" : "Disable"}
                        </button>
                        <button class="button ghost danger" aria-label="Delete {d.Name}" onclick={() => (deleting = d)}>Delete</button>
                      </td>
                    </tr>
                  {/each}
                </tbody>
              </table>
            </div>
          {:else}<p class="muted">No server-wide schedules yet. One backs up every database, also those that you create later.</p>{/if}
        </Card>
        {#if databases.length}
          <Card title="Databases">
            <table class="data-table">
              <thead><tr><th>Name</th><th>Backup</th><th class="optional">Warning</th></tr></thead>
              <tbody>
                {#each [...needingAttention, ...databases.filter((d) => !needsAttention(d))] as d (d.Name)}
                  <tr>
                    <td class="text"><b>{d.Name}</b></td>
                    <td><BackupStatusLink database={d} /></td>
                    <td class="text muted optional">{d.Backup.Warning}</td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </Card>
        {/if}
      </div>
    </div>
  </div>
{:else if polled.failure}<ErrorMessage error={polled.failure} />{/if}

{#if deleting}
  <Confirm
    title="Delete the schedule {deleting.Name} for all databases?"
    confirmLabel="Delete schedule"
    onConfirm={remove}
    close={() => (deleting = null)}
  >
    <DeleteScheduleNote definition={deleting} />
  </Confirm>
{/if}

<style>
  .stack {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .text {
    min-width: 90px;
    overflow-wrap: anywhere;
  }
</style>
