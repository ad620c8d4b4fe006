<!--
  Restores directly from a backup target, such as a folder or an S3 bucket, whose settings the user
  enters. This is for targets that no database or schedule refers to anymore.
-->
<script lang="ts">
  import Card from "../subscriptions/Card.svelte";
  import { errorMessage } from "../../lib/api";
  import { KEY_PATTERN } from "./GeneratedKey.svelte";
  import { listRestorePoints, newestPointTime, type RestorePointList, type BackupSource } from "./points";
  import RestorePointPicker from "./RestorePointPicker.svelte";
  import TargetProblems from "./TargetProblems.svelte";
  import TargetFields from "./TargetFields.svelte";
  import { normalizeSettings, TARGET_KINDS, TARGETS, type TargetKind, type TargetSettings } from "./targets";
  import { formatLocal } from "./times";

  let kind = $state<TargetKind>("Local");
  let settings = $state<Record<TargetKind, TargetSettings>>({ Local: {}, S3: {}, Azure: {}, Sftp: {} });
  let key = $state(""); // the encryption key of the backups, if they have one
  let lastSearch = $state.raw<{ source: BackupSource; listing?: RestorePointList; failure?: string }>();
  let busy = $state(false);

  const source = $derived.by((): BackupSource => {
    const location = normalizeSettings(kind, settings[kind]);
    return {
      Type: kind,
      ...(kind === "Local" ? { BackupLocation: location.FolderPath } : { Settings: location }),
      ...(key.trim() && { BackupEncryptionSettings: { EncryptionMode: "UseProvidedKey", Key: key.trim() } }),
    };
  });
  // The listing is discarded once the form describes a different target.
  const listing = $derived(lastSearch?.source === source ? lastSearch.listing : undefined);
  const lanes = $derived(
    (listing?.lanes ?? [])
      .map((lane) => ({ ...lane, note: `Until ${formatLocal(newestPointTime(lane))}` }))
      .sort((a, b) => newestPointTime(b) - newestPointTime(a)),
  );

  async function findBackups() {
    if (busy) return;
    const requested = source;
    busy = true;
    lastSearch = undefined;
    lastSearch = await listRestorePoints(requested).then(
      (listing) => ({ source: requested, listing }),
      (e) => ({ source: requested, failure: errorMessage(e) }),
    );
    busy = false;
  }
</script>

<div class="view">
  <div class="body">
    <div class="stack">
      <Card title="Where are the backups?">
        <form class="stack" onsubmit={(e) => (e.preventDefault(), findBackups())}>
          <div class="row" role="radiogroup" aria-label="Kind of target">
            {#each TARGET_KINDS as k (k)}<label class="checkbox-label">
                <input type="radio" name="kind" value={k} bind:group={kind} />
                {TARGETS[k].title}
              </label>{/each}
          </div>
          {#key kind}<TargetFields {kind} bind:settings={settings[kind]} />{/key}
          <label class="field">
            <span>Encryption key</span>
            <input
              class="input"
              type="password"
              autocomplete="new-password"
              pattern={KEY_PATTERN}
              title="32 bytes in Base64"
              placeholder="Only for encrypted backups"
              bind:value={key}
            />
          </label>
          <p><button class={["button", { primary: lanes.length === 0 }]}>{busy ? "Searching…" : "Find backups"}</button></p>
          {#if lastSearch?.failure}<p class="error" role="alert">{lastSearch.failure}</p>{/if}
        </form>
      </Card>
      {#if listing}
        <RestorePointPicker
          {lanes}
          primary
          emptyText={listing.problems.length
            ? ""
            : "No backups here. Check the folder: a server-wide schedule has one below it for each database."}
        >
          {#if listing.needsKey}<p class="error">
              {key.trim() ? "Some backups here are encrypted with another key." : "Some backups here are encrypted: enter their key."}
            </p>
          {:else}<TargetProblems problems={listing.problems} />{/if}
        </RestorePointPicker>
      {/if}
    </div>
  </div>
</div>

<style>
  .stack {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  form {
    max-width: 680px;
  }
  .row {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 20px;
  }
  .error {
    overflow-wrap: anywhere;
  }
</style>
