<!--
  Restores directly from a backup target, for when no database or schedule refers to it anymore.
-->
<script lang="ts">
  import Card from "../subscriptions/Card.svelte";
  import { messageOf } from "../../lib/api";
  import { KEY_PATTERN } from "./NewKey.svelte";
  import { list, newest, type Listing, type Source } from "./points";
  import Points from "./Points.svelte";
  import Problems from "./Problems.svelte";
  import TargetFields from "./TargetFields.svelte";
  import { cleaned, KINDS, TARGETS, type Kind, type Settings } from "./targets";
  import { local } from "./times";

  let kind = $state<Kind>("Local");
  let settings = $state<Record<Kind, Settings>>({ Local: {}, S3: {}, Azure: {}, Sftp: {} });
  let key = $state("");
  let found = $state.raw<{ of: Source; listing?: Listing; failure?: string }>();
  let busy = $state(false);

  const source = $derived.by((): Source => {
    const where = cleaned(kind, settings[kind]);
    return {
      Type: kind,
      ...(kind === "Local" ? { BackupLocation: where.FolderPath } : { Settings: where }),
      ...(key.trim() && { BackupEncryptionSettings: { EncryptionMode: "UseProvidedKey", Key: key.trim() } }),
    };
  });
  // The listing is discarded once the form describes a different target.
  const listing = $derived(found?.of === source ? found.listing : undefined);
  const lanes = $derived(
    (listing?.lanes ?? []).map((lane) => ({ ...lane, note: `Until ${local(newest(lane))}` })).sort((a, b) => newest(b) - newest(a)),
  );

  async function find() {
    if (busy) return;
    const of = source;
    busy = true;
    found = undefined;
    found = await list(of).then(
      (listing) => ({ of, listing }),
      (e) => ({ of, failure: messageOf(e) }),
    );
    busy = false;
  }
</script>

<div class="view">
  <div class="body">
    <div class="stack">
      <Card title="Where are the backups?">
        <form class="stack" onsubmit={(e) => (e.preventDefault(), find())}>
          <div class="row" role="radiogroup" aria-label="Kind of target">
            {#each KINDS as k (k)}<label class="check">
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
          <p><button class="button" class:main={lanes.length === 0}>{busy ? "Searching…" : "Find backups"}</button></p>
          {#if found?.failure}<p class="bad" role="alert">{found.failure}</p>{/if}
        </form>
      </Card>
      {#if listing}
        <Points
          {lanes}
          main
          empty={listing.problems.length
            ? ""
            : "No backups here. Check the folder: a server-wide schedule has one below it for each database."}
        >
          {#if listing.needsKey}<p class="bad">
              {key.trim() ? "Some backups here are encrypted with another key." : "Some backups here are encrypted: enter their key."}
            </p>
          {:else}<Problems problems={listing.problems} />{/if}
        </Points>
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
  .bad {
    overflow-wrap: anywhere;
  }
</style>
