<!--
  Lists the settings of the server or a database, with the effective value and its source. A
  database can override some of them.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, databasePath } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import ChangeSetting from "./ChangeSetting.svelte";
  import Description from "./Description.svelte";
  import ReloadDatabase from "./ReloadDatabase.svelte";
  import { matches, sourceLabel, type Setting } from "./settings";

  let settings = $state.raw<Setting[] | null>(null);
  let failure = $state<unknown>(null);
  let changing = $state.raw<Setting | null>(null); // the setting whose dialog is open
  let confirmingReload = $state(false);

  // canChange reports whether the view offers to change a setting: a database may override it, or
  // the database already has an override for it.
  const canChange = (setting: Setting) => currentRoute.database !== "" && (setting.OfDatabases || setting.Source === "DatabaseRecord");
  const words = $derived((currentRoute.query.filter ?? "").toLowerCase().split(/\s+/).filter(Boolean));
  // The URL parameter "only" limits the list to explicitly configured settings ("set"), or to
  // settings that a database can override ("own"). A setting that has no effect is hidden, unless
  // it was set or the URL has the parameter "all". Changeable settings come first.
  const visibleSettings = $derived(
    (settings ?? [])
      .filter(
        (setting) =>
          matches(setting, words) &&
          (currentRoute.query.only !== "set" || setting.Source !== "Default") &&
          (currentRoute.query.only !== "own" || setting.OfDatabases) &&
          (setting.Acts || setting.Source !== "Default" || currentRoute.query.all !== undefined),
      )
      .sort((a, b) => Number(canChange(b)) - Number(canChange(a))),
  );

  async function load() {
    failure = null;
    try {
      const { Settings } = await get(
        currentRoute.database ? databasePath(currentRoute.database, "admin/configuration/settings") : "admin/configuration/settings",
      );
      settings = Settings;
    } catch (e) {
      failure = e;
    }
  }
  void load();

  // These settings take effect without a reload, like those of consistency.
  const LIVE_SETTINGS = ["Query.FailOnHints", "Query.MemoryLimitInMb", "Indexing.Auto.SearchAnalyzer", "Indexing.IntegerDivision"];
</script>

<div class="view">
  <div class="toolbar">
    <input
      class="input"
      type="search"
      placeholder="Search names and descriptions"
      aria-label="Search names and descriptions"
      value={currentRoute.query.filter ?? ""}
      oninput={(event) => setQuery({ filter: event.currentTarget.value })}
    />
    <select
      class="input"
      aria-label="Filter"
      value={currentRoute.query.only ?? ""}
      onchange={(event) => setQuery({ only: event.currentTarget.value })}
    >
      <option value="">All settings</option>
      <option value="set">Changed from default</option>
      {#if currentRoute.database}<option value="own">Configurable per database</option>{/if}
    </select>
    <label class="checkbox-label">
      <input
        type="checkbox"
        checked={currentRoute.query.all !== undefined}
        onchange={(event) => setQuery({ all: event.currentTarget.checked ? 1 : null })}
      />
      Show settings without effect
    </label>
    {#if currentRoute.database && may("operator")}
      <a class="ml-auto" href={link("settings", {}, "")}>Server settings</a>
    {/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={load} />{/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
  <div class="body no-padding" role="region" aria-label="Settings" tabindex="0">
    {#if settings}
      <table class="data-table">
        <thead>
          <tr>
            <th>{pluralize(visibleSettings.length, "setting")}</th>
            <th>Value</th>
            <th>Default</th>
            <th>Source</th>
            {#if currentRoute.database}<th><span class="visually-hidden">Change</span></th>{/if}
          </tr>
        </thead>
        <tbody>
          {#each visibleSettings as setting (setting.Key)}
            <tr>
              <td>
                <code class="key">{setting.Key}</code>
                {#if !setting.Acts}<span class="tag warning">no effect</span>{/if}
                <p class="muted small">
                  <Description text={setting.Description} />
                </p>
              </td>
              <td class="value mono">{setting.Value || "–"}</td>
              <td class="value mono muted default">{setting.Default || "–"}</td>
              <td>
                {#if setting.Source === "Default"}<span class="muted">Default</span>{:else}<span class="tag success">
                    {sourceLabel(setting)}
                  </span>{/if}
                {#if setting.Name}<p class="mono small value">{setting.Name}</p>{/if}
              </td>
              {#if currentRoute.database}
                <td class="number">
                  {#if canChange(setting)}
                    <button class="button" aria-label="Change {setting.Key}" onclick={() => (changing = setting)}>Change</button>
                  {/if}
                </td>
              {/if}
            </tr>
          {/each}
        </tbody>
      </table>
      {#if visibleSettings.length === 0}<p class="empty-state muted">No settings match.</p>{/if}
    {/if}
  </div>
</div>

{#if changing}
  <ChangeSetting
    setting={changing}
    close={() => (changing = null)}
    onChange={() => {
      if (changing?.Key.startsWith("Consistency.") || LIVE_SETTINGS.includes(changing?.Key ?? ""))
        notifySuccess("Setting saved. It needs no reload.");
      else if (may("operator")) confirmingReload = true;
      else notifySuccess("Setting saved. It takes effect when an operator reloads the database, or the server restarts.");
      void load();
    }}
  />
{:else if confirmingReload}
  <ReloadDatabase close={() => (confirmingReload = false)} />
{/if}

<style>
  input[type="search"] {
    width: 300px;
  }
  td {
    vertical-align: top;
  }
  td:first-child {
    width: 48%;
  }
  .key {
    font-weight: 600;
    overflow-wrap: anywhere;
  }
  .value {
    overflow-wrap: anywhere;
  }
  td.value {
    min-width: 96px;
  }
  .empty-state {
    padding: 16px;
  }
  /* Put the values below the description, which would otherwise push them out of the window. */
  @media (max-width: 760px) {
    table {
      display: block;
    }
    thead,
    .default {
      display: none;
    }
    tbody {
      display: block;
    }
    tr {
      display: flex;
      flex-wrap: wrap;
      align-items: baseline;
      border-bottom: 1px solid var(--border);
    }
    table.data-table td {
      max-width: 100%;
      border: 0;
    }
    table.data-table td:first-child {
      width: 100%;
      padding-bottom: 0;
    }
  }
</style>
