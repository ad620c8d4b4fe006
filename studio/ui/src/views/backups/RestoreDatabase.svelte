<!-- The part of the restore dialog that restores a whole database. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { post } from "../../lib/api";
  import { formatCount, pluralize, formatTime } from "../../lib/format";
  import { notifySuccess, waitForOperation, notifyError } from "../../lib/notifications.svelte";
  import { link } from "../../lib/router.svelte";
  import { findDatabase, refreshDatabases } from "../../lib/state.svelte";
  import ReplicasField from "../databases/ReplicasField.svelte";
  import GeneratedKey, { generateKey } from "./GeneratedKey.svelte";
  import type { ResolvedPoint, BackupSource } from "./points";
  import type { RestorePlan, StartedRestore } from "./restore";
  import { formatLocal } from "./times";

  // source identifies the backups and the restore point, as properties of the request. originalName
  // is the name of the database that was backed up. This component sets plan, which determines what
  // the submit button of RestoreDialog does.
  let {
    source,
    originalName,
    point,
    plan = $bindable(),
  }: { source: BackupSource; originalName: string; point: ResolvedPoint; plan?: RestorePlan } = $props();

  let nameInput = $state(untrack(unusedName));
  let encryption = $state<"same" | "new" | "none">("same");
  let keySaved = $state(false);
  let replicas = $state<number>(); // the number of replicas of the new database

  const key = generateKey();
  const name = $derived(nameInput.trim());
  const isTaken = $derived(!!findDatabase(name));

  $effect(() => {
    plan = { submitLabel: "Restore database", ready: name !== "" && !isTaken && !!replicas && (encryption !== "new" || keySaved), start };
  });

  // unusedName suggests a name for the new database: the original name if it is free, or else that
  // name with the hour and minute of the restore point, such as "Shop-0941".
  function unusedName() {
    if (!findDatabase(originalName)) return originalName;
    const base = `${originalName}-${point.at ? formatLocal(point.at).slice(11, 16).replace(":", "") : "restored"}`;
    let candidate = base;
    for (let i = 2; findDatabase(candidate); i++) candidate = `${base}-${i}`;
    return candidate;
  }

  async function start(): Promise<StartedRestore> {
    const DatabaseName = name;
    const encryptionOptions = { same: {}, new: { Encrypted: true, EncryptionKey: key }, none: { Encrypted: false } }[encryption];
    const { OperationId } = await post("admin/restore/database", {
      body: { ...source, ...encryptionOptions, DatabaseName, ReplicationFactor: replicas },
    });
    const resultLink = { text: "Open database", to: link("documents", {}, DatabaseName) };
    const completion = waitForOperation("", OperationId)
      .finally(() => refreshDatabases().catch(() => {})) // the next poll may succeed
      .then((result) => {
        const pointText = formatTime(result.Time) + (result.Transaction ? `, transaction ${formatCount(result.Transaction)}` : "");
        const tasksOffNotes = result.TasksOff?.length ? [`These tasks are off until you resume them: ${result.TasksOff.join(", ")}.`] : [];
        return {
          text: `${DatabaseName} restored with ${pluralize(result.Documents, "document")}.`,
          notes: [`It is ${result.SourceDatabase} as of ${pointText}.`, ...tasksOffNotes, ...(result.Notes ?? [])],
        };
      });
    completion.then(
      ({ text }) => notifySuccess(text, resultLink),
      (e) => notifyError(e, `Restore of ${DatabaseName}`),
    );
    return { operationId: OperationId, completion, resultLink };
  }
</script>

<div class="fields">
  <label class="field"><span>New database</span><input class="input" autocomplete="off" spellcheck="false" bind:value={nameInput} /></label>
  <label class="field">
    <span>Encryption at rest</span>
    <select class="input" bind:value={encryption}>
      <option value="same">As the original</option>
      <option value="new">Encrypted with a new key</option>
      <option value="none">Not encrypted</option>
    </select>
  </label>
  <ReplicasField bind:value={replicas} />
</div>
{#if isTaken}<p class="warning">{name} exists. A restore never overwrites a database: choose another name.</p>{/if}
{#if encryption === "new"}<GeneratedKey {key} consequence="you can't read the data on another machine" bind:saved={keySaved} />{/if}
<p class="note">
  {#if findDatabase(originalName)}<b>{originalName} itself doesn't change.</b>{/if}
  The new database starts with its tasks off, so that nothing expires or is sent twice.
</p>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(220px, 100%), 1fr));
    gap: 10px 14px;
    align-items: start;
  }
  p {
    overflow-wrap: anywhere;
  }
  .note {
    padding: 9px 12px;
    border-radius: var(--radius);
    background: var(--page-bg);
  }
</style>
