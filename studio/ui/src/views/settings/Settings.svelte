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
  import { matches, originOf, type Setting } from "./settings";

  let list = $state.raw<Setting[] | null>(null);
  let failure = $state<unknown>(null);
  let changing = $state.raw<Setting | null>(null);
  let reopening = $state(false);

  const canChange = (s: Setting) => currentRoute.database !== "" && (s.OfDatabases || s.Source === "DatabaseRecord");
  const words = $derived((currentRoute.query.filter ?? "").toLowerCase().split(/\s+/).filter(Boolean));
  const shown = $derived(
    (list ?? [])
      .filter(
        (s) =>
          matches(s, words) &&
          (currentRoute.query.only !== "set" || s.Source !== "Default") &&
          (currentRoute.query.only !== "own" || s.OfDatabases) &&
          (s.Acts || s.Source !== "Default" || currentRoute.query.all !== undefined),
      )
      .sort((a, b) => Number(canChange(b)) - Number(canChange(a))),
  );

  async function load() {
    failure = null;
    try {
      const { Settings } = await get(
        currentRoute.database ? databasePath(currentRoute.database, "admin/configuration/settings") : "admin/configuration/settings",
      );
      list = Settings;
    } catch (e) {
      failure = e;
    }
  }
  void load();
</script>

<div class="view">
  <div class="bar">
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
    <label class="check">
      <input
        type="checkbox"
        checked={currentRoute.query.all !== undefined}
        onchange={(event) => setQuery({ all: event.currentTarget.checked ? 1 : null })}
      />
      Show settings without effect
    </label>
    {#if currentRoute.database && may("operator")}
      <a class="push" href={link("settings", {}, "")}>Server settings</a>
    {/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={load} />{/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
  <div class="body tight" role="region" aria-label="Settings" tabindex="0">
    {#if list}
      <table class="plain">
        <thead>
          <tr>
            <th>{pluralize(shown.length, "setting")}</th>
            <th>Value</th>
            <th>Default</th>
            <th>Source</th>
            {#if currentRoute.database}<th><span class="hidden-text">Change</span></th>{/if}
          </tr>
        </thead>
        <tbody>
          {#each shown as s (s.Key)}
            <tr>
              <td>
                <code class="key">{s.Key}</code>
                {#if !s.Acts}<span class="tag warn">no effect</span>{/if}
                <p class="soft small">
                  <Description text={s.Description} />
                </p>
              </td>
              <td class="value mono">{s.Value || "–"}</td>
              <td class="value mono soft default">{s.Default || "–"}</td>
              <td>
                {#if s.Source === "Default"}<span class="soft">Default</span>{:else}<span class="tag good">{originOf(s)}</span>{/if}
                {#if s.Name}<p class="mono small value">{s.Name}</p>{/if}
              </td>
              {#if currentRoute.database}
                <td class="number">
                  {#if canChange(s)}
                    <button class="button" aria-label="Change {s.Key}" onclick={() => (changing = s)}>Change</button>
                  {/if}
                </td>
              {/if}
            </tr>
          {/each}
        </tbody>
      </table>
      {#if shown.length === 0}<p class="none soft">No settings match.</p>{/if}
    {/if}
  </div>
</div>

{#if changing}
  <ChangeSetting
    setting={changing}
    close={() => (changing = null)}
    onChange={() => {
      if (may("operator")) reopening = true;
      else notifySuccess("Setting saved. It takes effect when an operator reloads the database, or the server restarts.");
      void load();
    }}
  />
{:else if reopening}
  <ReloadDatabase close={() => (reopening = false)} />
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
  .none {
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
      border-bottom: 1px solid var(--line);
    }
    table.plain td {
      max-width: 100%;
      border: 0;
    }
    table.plain td:first-child {
      width: 100%;
      padding-bottom: 0;
    }
  }
</style>
