<!-- Checkboxes for choosing some of many names. An empty selection means all of them. -->
<script lang="ts" module>
  // parseNameList and formatNameList convert between a URL parameter and a list of names.
  export const parseNameList = (text: string | undefined): string[] => (text ? text.split(",").map(decodeURIComponent) : []);
  export const formatNameList = (names: string[]): string => names.map(encodeURIComponent).join(",");
</script>

<script lang="ts">
  let {
    title,
    allLabel,
    names,
    selected,
    onChange,
  }: {
    title: string;
    allLabel: string; // the label for an empty selection, such as "All collections"
    names: { name: string; title: string }[]; // the choices: name is the value, title its label
    selected: string[];
    onChange: (names: string[]) => void;
  } = $props();

  const toggle = (name: string) => onChange(selected.includes(name) ? selected.filter((n) => n !== name) : [...selected, name]);
</script>

<fieldset>
  <legend>{title}</legend>
  <label class="checkbox-label">
    <input type="checkbox" checked={selected.length === 0} disabled={selected.length === 0} onchange={() => onChange([])} />
    {allLabel}
  </label>
  <div class="names">
    {#each names as { name, title } (name)}
      <label class="checkbox-label">
        <input type="checkbox" checked={selected.includes(name)} onchange={() => toggle(name)} />
        {title}
      </label>
    {/each}
  </div>
</fieldset>

<style>
  fieldset {
    display: grid;
    gap: 6px;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 6px;
    font-weight: 550;
  }
  .names {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(190px, 1fr));
    gap: 6px 16px;
    max-height: 180px;
    overflow: auto;
  }
</style>
