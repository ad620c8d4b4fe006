<!--
  The editor for a database's or a server-wide backup schedule: what is backed up, when, where to,
  and how long it is kept.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { databasePath, post, put } from "../../lib/api";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { navigate, guardUnsaved, link } from "../../lib/router.svelte";
  import { findDatabase, refreshState, server } from "../../lib/state.svelte";
  import Card from "../subscriptions/Card.svelte";
  import CronInput, { type NextRuns } from "./CronInput.svelte";
  import { toDefinition, toDraft, SERVER_WIDE_PATH, type Definition, type Encryption } from "./definition";
  import EditTarget from "./EditTarget.svelte";
  import GeneratedKey, { KEY_PATTERN, generateKey } from "./GeneratedKey.svelte";
  import RadioOption from "./RadioOption.svelte";
  import { TARGET_KINDS, TARGETS } from "./targets";

  // database is empty for a server-wide schedule. original is the schedule before editing; its
  // TaskId is 0 if it is new. usedNames holds the names that the schedule must not take.
  let { database, original, usedNames }: { database: string; original: Definition; usedNames: string[] } = $props();

  const DEBOUNCE_MS = 250; // delay after a keystroke before the server is queried

  const initial = toDraft(untrack(() => original));
  let draft = $state(structuredClone(initial));
  let keySaved = $state(false); // the user has confirmed that they saved the generated key
  let nextRuns = $state.raw<{ Full: NextRuns; Incremental: NextRuns; TimeZoneError: string | null }>();
  let failure = $state.raw<unknown>(null);
  let busy = $state(false);
  let form: HTMLFormElement;

  const testPath = $derived(database ? databasePath(database, "admin/backups/test") : "admin/backups/test");
  const isChanged = $derived(JSON.stringify(draft) !== JSON.stringify(initial));
  // isEncrypted is about the database itself, not its backups.
  const isEncrypted = $derived(findDatabase(database)?.IsEncrypted ?? false);
  const databaseNames = $derived([...new Set([...(server.databases ?? []).map((d) => d.Name), ...initial.excluded])]);
  const validationError = $derived.by(() => {
    // The name must be unused. For a server-wide schedule, the server would otherwise replace the
    // existing schedule with that name.
    if (usedNames.some((name) => name.toLowerCase() === draft.name.trim().toLowerCase())) return "Another schedule has this name.";
    if (draft.targets.length === 0) return "Choose a target.";
    if (draft.kind !== "continuous" && !draft.full.trim() && !draft.incremental.trim()) return "Choose when backups run.";
    return draft.encryption === "new" && !keySaved ? "Confirm that you have saved the key." : "";
  });

  guardUnsaved(() => isChanged);
  $effect(() => registerShortcuts({ keys: "mod+s", description: "Save the schedule", run: () => form.requestSubmit() }));

  // Ask the server for the next run times. The route that tests targets also computes them, and
  // this body has no targets to test.
  $effect(() => {
    const body = {
      FullBackupFrequency: draft.full.trim(),
      IncrementalBackupFrequency: draft.incremental.trim(),
      TimeZone: draft.timeZone.trim(),
    };
    let isCurrent = true;
    const timer = setTimeout(async () => {
      // An error is ignored here, because saving reports it.
      const response = await post(testPath, { body }).catch(() => undefined);
      if (isCurrent) nextRuns = response;
    }, DEBOUNCE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  });

  // setEncryption selects the key with which backups are encrypted:
  //
  //   - "database": the database's key. An unencrypted database has none, so for it this option is
  //     labeled "Not encrypted".
  //   - "none": no key.
  //   - "stored": the key that the server already holds for this schedule.
  //   - "new": a key that the browser generates.
  //   - "own": a key that the user enters.
  function setEncryption(encryption: Encryption) {
    [draft.encryption, draft.key, keySaved] = [encryption, encryption === "new" ? generateKey() : "", false];
  }

  async function save() {
    if (busy || validationError) return;
    const body = toDefinition(draft, original);
    busy = true;
    failure = null;
    try {
      if (database) await post(databasePath(database, "admin/periodic-backup"), { body });
      else await put(`${SERVER_WIDE_PATH}/backup`, { body: { ...body, ExcludedDatabases: draft.excluded } });
      notifySuccess(`${body.Name} saved.`);
      guardUnsaved(undefined);
      void refreshState(); // update the warning in the status bar
      navigate(link("backups"));
    } catch (e) {
      failure = e;
    }
    busy = false;
  }

  const toggled = <T,>(list: T[], item: T, on: boolean) => (on ? [...list, item] : list.filter((other) => other !== item));
</script>

<div class="view">
  <div class="toolbar">
    <span class="breadcrumb">
      <a href={link("backups")}>{database ? "Backups" : "Server backups"}</a> <span class="muted">/</span>
      <b>{original.TaskId ? original.Name : database ? "New schedule" : "New server-wide schedule"}</b>
    </span>
    <span class="ml-auto warning small" role="status">{validationError}</span>
    <button class="button primary" form="schedule" disabled={busy || !!validationError || (!!original.TaskId && !isChanged)}>Save</button>
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body">
    <form id="schedule" bind:this={form} onsubmit={(e) => (e.preventDefault(), save())}>
      <div class="stack">
        <Card title="Backup">
          <div class="stack">
            <label class="field">
              <span>Name</span><input class="input" required pattern=".*\S.*" autocomplete="off" bind:value={draft.name} />
            </label>
            <div class="options" role="radiogroup" aria-label="Kind">
              <RadioOption name="kind" value="continuous" bind:group={draft.kind} title="Snapshot with continuous log">
                Restore to any moment. Writes reach the target within 10 seconds. Recommended.
              </RadioOption>
              <RadioOption name="kind" value="snapshot" bind:group={draft.kind} title="Snapshot">
                Restore to the time of a backup.
              </RadioOption>
              <RadioOption name="kind" value="logical" bind:group={draft.kind} title="Logical">
                Export files that any version can read. Slower to restore.
              </RadioOption>
            </div>
          </div>
        </Card>
        <Card title="Targets">
          <div class="stack">
            <div class="row">
              {#each TARGET_KINDS as kind (kind)}
                <label class="checkbox-label">
                  <input
                    type="checkbox"
                    value={kind}
                    bind:checked={() => draft.targets.includes(kind), (on) => (draft.targets = toggled(draft.targets, kind, on))}
                  />
                  {TARGETS[kind].title}
                </label>
              {/each}
            </div>
            {#each TARGET_KINDS.filter((kind) => draft.targets.includes(kind)) as kind (kind)}
              <EditTarget {kind} bind:settings={draft.settings[kind]} {testPath} taskId={original.TaskId} />
            {/each}
          </div>
        </Card>
        {#if !database}
          <Card title="Excluded databases">
            <p class="muted">All other databases are backed up, also those that you create later. Each gets a folder of its own.</p>
            <div class="row databases">
              {#each databaseNames as name (name)}<label class="checkbox-label">
                  <input
                    type="checkbox"
                    value={name}
                    bind:checked={() => draft.excluded.includes(name), (on) => (draft.excluded = toggled(draft.excluded, name, on))}
                  />
                  {name}
                </label>{/each}
            </div>
          </Card>
        {/if}
        <Card title="Encryption">
          <div class="stack">
            <label class="field">
              <span class="visually-hidden">Encrypt backups</span>
              <select class="input" bind:value={() => draft.encryption, setEncryption}>
                {#if initial.encryption === "stored"}<option value="stored">With the current key</option>{/if}
                {#if !database || isEncrypted}
                  <option value="database">
                    {database ? "With the key of the database" : "Only encrypted databases, with their own keys"}
                  </option>
                  <option value="none">Not encrypted</option>
                {:else}<option value={initial.encryption === "none" ? "none" : "database"}>Not encrypted</option>{/if}
                <option value="new">With a new key</option>
                <option value="own">With a key that I have</option>
              </select>
            </label>
            {#if draft.encryption === "new"}<GeneratedKey
                key={draft.key}
                consequence="you can't restore the backups if you lose this server"
                bind:saved={keySaved}
              />
            {:else if draft.encryption === "own"}
              <label class="field">
                <span>Key</span>
                <input
                  class="input"
                  type="password"
                  autocomplete="new-password"
                  required
                  pattern={KEY_PATTERN}
                  title="32 bytes in Base64"
                  placeholder="32 bytes in Base64"
                  bind:value={draft.key}
                />
              </label>
            {:else if draft.encryption === "none" && (isEncrypted || !database)}
              <p class="warning">Anyone who can read the target can read the data, although it is encrypted on this server.</p>
            {/if}
            {#if initial.encryption === "stored" && draft.encryption !== "stored"}
              <p class="warning">Existing backups still need the current key, and the server forgets it.</p>
            {/if}
          </div>
        </Card>
      </div>
      <div class="stack">
        <Card title="When">
          <div class="options">
            <CronInput label="Full backups" bind:value={draft.full} nextRuns={nextRuns?.Full} />
            <CronInput label="Incremental backups" bind:value={draft.incremental} nextRuns={nextRuns?.Incremental} />
            <label class="field">
              <span>Time zone</span><input class="input" list="zones" placeholder="UTC" autocomplete="off" bind:value={draft.timeZone} />
            </label>
            <datalist id="zones">
              {#each ["UTC", ...Intl.supportedValuesOf("timeZone")] as zone}<option value={zone}></option>{/each}
            </datalist>
            {#if nextRuns?.TimeZoneError}<p class="error small">{nextRuns.TimeZoneError}</p>{/if}
          </div>
        </Card>
        <Card title="Retention">
          <div class="stack">
            <label class="checkbox-label"><input type="checkbox" bind:checked={draft.retentionEnabled} /> Delete old backups</label>
            {#if draft.retentionEnabled}
              <div class="numbers">
                <label class="field">
                  <span>Keep backups (days)</span><input
                    class="input"
                    type="number"
                    min="0"
                    max="36500"
                    step="any"
                    bind:value={draft.backupDays}
                  />
                </label>
                {#if draft.kind === "continuous"}
                  <label class="field">
                    <span>Keep the log (days)</span><input
                      class="input"
                      type="number"
                      min="0"
                      max="36500"
                      step="any"
                      bind:value={draft.logDays}
                    />
                  </label>
                {/if}
                <label class="field">
                  <span>Minimum full backups</span><input
                    class="input"
                    type="number"
                    min="1"
                    max="10000"
                    placeholder="1"
                    bind:value={draft.minFullBackups}
                  />
                </label>
              </div>
              <p class="muted small">The latest backup and the latest proven one are always kept.</p>
            {/if}
          </div>
        </Card>
        <Card title="Options">
          <div class="stack">
            <label class="checkbox-label">
              <input type="checkbox" bind:checked={draft.runDrills} /> Run a restore drill after each full backup
            </label>
            {#if draft.kind !== "logical"}
              <label class="checkbox-label">
                <input type="checkbox" bind:checked={draft.includeIndexes} /> Include index data, so that a restore needn't rebuild it
              </label>
            {/if}
            <div class="numbers limits">
              <label class="field">
                <span>Rate limit (MiB per second)</span><input
                  class="input"
                  type="number"
                  min="0"
                  max="1000000"
                  step="any"
                  placeholder="None"
                  bind:value={draft.rateLimitMiB}
                />
              </label>
              {#if draft.targets.includes("S3") || draft.targets.includes("Azure") || draft.lockDays}
                <label class="field">
                  <span>Object lock (days)</span><input
                    class="input"
                    type="number"
                    min="0"
                    max="36500"
                    step="any"
                    placeholder="None"
                    bind:value={draft.lockDays}
                  />
                </label>
              {/if}
            </div>
          </div>
        </Card>
      </div>
    </form>
  </div>
</div>

<style>
  .breadcrumb {
    min-width: 0;
    overflow-wrap: anywhere;
  }
  form {
    display: grid;
    grid-template-columns: repeat(2, minmax(0, 1fr));
    align-items: start;
    gap: 12px;
    max-width: 1400px;
  }
  .stack,
  .options {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .options {
    gap: 6px;
  }
  .row {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 20px;
  }
  .databases {
    max-height: 180px;
    margin-top: 8px;
    overflow: auto;
    overflow-wrap: anywhere;
  }
  .numbers {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(150px, 100%), 1fr));
    align-items: end;
    gap: 10px 12px;
  }
  .limits {
    grid-template-columns: repeat(auto-fill, minmax(min(220px, 100%), 1fr));
  }
  @media (max-width: 1000px) {
    form {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
